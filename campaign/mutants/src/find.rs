//! Finds the mutants in the functions of a file.

use std::ops::Range;
use std::path::Path;

use proc_macro2::Span;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{Attribute, BinOp, Block, Expr, ExprBinary, Signature, Stmt};

use crate::mutant::{Edit, Mutant};

/// Appends the mutants of a file.
pub fn find(file: &Path, source: &str, syntax: &syn::File, mutants: &mut Vec<Mutant>) {
    Finder { file, source, function: None, mutants }.visit_file(syntax);
}

/// True for the attributes of code that only tests contain.
pub fn is_test(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| match &attribute.meta {
        syn::Meta::List(list) if list.path.is_ident("cfg") => {
            let condition = list.tokens.to_string().replace(' ', "");
            let all = condition.strip_prefix("all(").and_then(|all| all.strip_suffix(')'));
            let is_plain = !condition.contains("any(") && !condition.contains("not(all(");
            is_plain && all.unwrap_or(&condition).split(',').any(|one| one == "test")
        }
        other => other.path().is_ident("test"),
    })
}

struct Finder<'f> {
    file: &'f Path,
    source: &'f str,
    /// The name and the lines of the current function. Nothing in code that the compiler evaluates.
    function: Option<(String, Range<usize>)>,
    mutants: &'f mut Vec<Mutant>,
}

impl Finder<'_> {
    fn add(&mut self, span: Span, change: String, edit: Edit) {
        let Some((function, function_lines)) = self.function.clone() else { return };
        let range = span.byte_range();
        self.mutants.push(Mutant {
            id: self.mutants.len(),
            file: self.file.to_owned(),
            line: span.start().line,
            function,
            code: Vec::from_iter(self.source[range.clone()].split_whitespace()).join(" "),
            change,
            function_lines,
            edit: Edit { range, ..edit },
        });
    }

    fn function(&mut self, attributes: &[Attribute], signature: &Signature, body: &Block) {
        if is_test(attributes) || signature.constness.is_some() || signature.ident == "fmt" {
            return;
        }
        let lines = signature.ident.span().start().line..body.span().end().line + 1;
        let outer = self.function.replace((signature.ident.to_string(), lines));
        self.visit_block(body);
        self.function = outer;
    }

    /// Adds a mutant for each of these values of a condition.
    fn condition(&mut self, condition: &Expr, values: &[bool]) {
        // The operands of `&&` become true one by one, and those of `||` false.
        let (operands, neutral) = match condition {
            Expr::Paren(inner) => return self.condition(&inner.expr, values),
            Expr::Binary(both @ ExprBinary { op: BinOp::And(_), .. }) => (Some(both), Some(true)),
            Expr::Binary(both @ ExprBinary { op: BinOp::Or(_), .. }) => (Some(both), Some(false)),
            _ => (None, None),
        };
        for &value in values.iter().filter(|value| Some(**value) != neutral && !binds(condition)) {
            let after = if value { ") || ON)" } else { ") && !ON)" }.to_owned();
            let edit = Edit { before: "((", after, ..Edit::default() };
            self.add(condition.span(), format!("always {value}"), edit);
        }
        match operands {
            Some(ExprBinary { left, right, .. }) => {
                self.condition(left, neutral.as_slice());
                self.condition(right, neutral.as_slice());
            }
            None => visit::visit_expr(self, condition),
        }
    }
}

/// True if a condition binds variables, and so cannot stand in parentheses.
fn binds(condition: &Expr) -> bool {
    match condition {
        Expr::Binary(both) => binds(&both.left) || binds(&both.right),
        other => matches!(other, Expr::Let(_)),
    }
}

impl Visit<'_> for Finder<'_> {
    fn visit_item(&mut self, item: &syn::Item) {
        let outer = self.function.take();
        match item {
            syn::Item::Fn(item) => self.function(&item.attrs, &item.sig, &item.block),
            syn::Item::Mod(item) if is_test(&item.attrs) => {}
            syn::Item::Impl(item) if is_test(&item.attrs) => {}
            _ => visit::visit_item(self, item),
        }
        self.function = outer;
    }

    fn visit_impl_item_fn(&mut self, item: &syn::ImplItemFn) {
        self.function(&item.attrs, &item.sig, &item.block);
    }

    fn visit_trait_item_fn(&mut self, item: &syn::TraitItemFn) {
        item.default.iter().for_each(|body| self.function(&item.attrs, &item.sig, body));
    }

    fn visit_type(&mut self, _: &syn::Type) {}

    fn visit_stmt(&mut self, statement: &Stmt) {
        use Expr::{Assign, Await, Binary, Call, MethodCall, Try};
        if let Stmt::Expr(
            Assign(_) | Await(_) | Binary(_) | Call(_) | MethodCall(_) | Try(_),
            Some(_),
        ) = statement
        {
            let edit = Edit { before: "if !ON { ", after: " }".to_owned(), ..Edit::default() };
            self.add(statement.span(), "left out".to_owned(), edit);
        }
        visit::visit_stmt(self, statement);
    }

    fn visit_expr(&mut self, expression: &Expr) {
        use BinOp::{And, Eq, Ge, Gt, Le, Lt, Ne, Or};
        match expression {
            Expr::Binary(ExprBinary {
                op: And(_) | Or(_) | Eq(_) | Ne(_) | Lt(_) | Le(_) | Gt(_) | Ge(_),
                ..
            }) => self.condition(expression, &[true, false]),
            Expr::If(branch) => {
                self.condition(&branch.cond, &[true, false]);
                self.visit_block(&branch.then_branch);
                branch.else_branch.iter().for_each(|(_, other)| self.visit_expr(other));
            }
            Expr::While(repeated) => {
                self.condition(&repeated.cond, &[false]);
                self.visit_block(&repeated.body);
            }
            Expr::Const(_) | Expr::Repeat(_) => {}
            _ => visit::visit_expr(self, expression),
        }
    }

    fn visit_pat_guard(&mut self, pattern: &syn::PatGuard) {
        self.condition(&pattern.guard, &[true, false]);
    }

    fn visit_expr_binary(&mut self, binary: &ExprBinary) {
        let range = binary.op.span().byte_range();
        let (by_reference, by_value) = (("(match (&(", "), &("), ("(match ((", "), ("));
        let (change, (before, between), result) = match &self.source[range.clone()] {
            sign @ ("<" | ">") => {
                (format!("with {sign}="), by_reference, format!("*a {sign} *b || *a == *b && ON"))
            }
            sign @ ("<=" | ">=") => {
                let result = format!("*a {sign} *b && !(*a == *b && ON)");
                (format!("with {}", &sign[..1]), by_reference, result)
            }
            sign @ ("+" | "-" | "*" | "/") => {
                let result = format!("if ON {{ a }} else {{ a {sign} b }}");
                (format!("without the last {sign}"), by_value, result)
            }
            _ => return visit::visit_expr_binary(self, binary),
        };
        let (operator, after) = (Some((range, between)), format!(")) {{ (a, b) => {result} }})"));
        self.add(binary.span(), change, Edit { before, operator, after, ..Edit::default() });
        visit::visit_expr_binary(self, binary);
    }

    fn visit_expr_method_call(&mut self, call: &syn::ExprMethodCall) {
        let method = &call.method;
        if (method == "min" || method == "max") && call.args.len() == 1 {
            let open = call.paren_token.span.open().byte_range();
            let operator = Some((call.dot_token.span().byte_range().start..open.end, ", "));
            let after = format!(" {{ (a, b) => if ON {{ a }} else {{ a.{method}(b) }} }})");
            let edit = Edit { before: "(match (", operator, after, ..Edit::default() };
            self.add(call.span(), format!("without {method}"), edit);
        }
        visit::visit_expr_method_call(self, call);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutant::with_mutants;

    /// The mutants of a text, which must still be Rust with all of them, on the same lines.
    fn mutants(source: &str) -> Vec<String> {
        let mut all = Vec::new();
        find(Path::new("lib.rs"), source, &syn::parse_file(source).unwrap(), &mut all);
        let (text, _) = with_mutants(source, &Vec::from_iter(&all));
        assert!(syn::parse_file(&text).is_ok(), "{text}");
        assert_eq!(text.lines().count(), source.lines().count());
        all.iter().map(|mutant| format!("{}: {}", mutant.code, mutant.change)).collect()
    }

    #[test]
    fn mutants_nest() {
        let expected = [
            "größe<b+1&&c: always false",
            "größe<b+1: always true",
            "größe<b+1: with <=",
            "b+1: without the last +",
            "c: always true",
            "x=x .max(y);: left out",
            "x .max(y): without max",
            "g();: left out",
        ];
        assert_eq!(mutants("fn f() { if größe<b+1&&c {x=x\r\n.max(y);g();} }"), expected);
    }

    #[test]
    fn guards_are_mutated_and_bindings_stay() {
        let source = "fn f() { if let Some(a) = b && a {} match c { _ if d => {} } }";
        assert_eq!(mutants(source), ["a: always true", "d: always true", "d: always false"]);
    }

    #[test]
    fn constants_and_tests_have_no_mutants() {
        let source = "const fn a() -> u8 { 1 + 1 }
            fn b() { const C: u8 = 1 + 1; let _: [u8; 1 + 1] = [0; 1 + 1]; }
            #[cfg(test)] mod tests { fn d() { b(); } }
            #[cfg(all(unix, test))] fn f() { b(); }
            #[cfg(not(test))] fn e() { a(); }";
        assert_eq!(mutants(source), ["a();: left out"]);
    }
}
