//! Finds the tables and functions in the syntax tree of a statement.

use std::ops::ControlFlow;

use sqlparser::ast::{
    Expr, FromTable, FunctionArg, FunctionArgExpr, FunctionArguments, ObjectName, ObjectType,
    Query, Select, SetExpr, Statement, TableFactor, TableObject, TableWithJoins, Visit, Visitor,
};
use sqlparser::dialect::{MySqlDialect, PostgreSqlDialect};
use sqlparser::parser::Parser;

use super::access::name;
use super::tokens::Token;
use super::{Dialect, functions, source};
use crate::work::{Access, Level};

/// The limit for the recursion of the parser. Without optimisation, each level takes up to 130 KiB of the stack.
const MOST_NESTING: usize = 14;

/// The access of a statement with this outline. Returns nothing if it cannot be parsed.
pub(super) fn of(outline: &[Token<'_>], dialect: Dialect) -> Option<Access> {
    let parser = match dialect {
        Dialect::Postgres => Parser::new(&PostgreSqlDialect {}),
        Dialect::MySql => Parser::new(&MySqlDialect {}),
    };
    let parser = parser.with_recursion_limit(MOST_NESTING).try_with_sql(&source::of(outline)?);
    let statements = parser.ok()?.parse_statements().ok()?;
    let is_definition = outline.first().is_some_and(|first| first.is_any("create alter"));
    let mut finder =
        Finder { dialect, is_definition, access: Access::default(), queries: Vec::new() };
    statements.visit(&mut finder).is_continue().then_some(finder.access)
}

struct Finder {
    dialect: Dialect,
    /// The statement creates or alters a table or an index.
    is_definition: bool,
    access: Access,
    /// The queries around the current node, from the outermost to the innermost.
    queries: Vec<Scope>,
}

struct Scope {
    /// The names that its `WITH` defines.
    names: Vec<String>,
    /// So many of them are visible. A definition hides a table only in the later definitions, unless it is recursive.
    visible: usize,
    /// It has `FOR UPDATE` or `FOR SHARE`.
    locks: bool,
}

/// A visit breaks at a statement that is not understood.
type Flow = ControlFlow<()>;

impl Finder {
    fn name_of(&self, object: &ObjectName) -> ControlFlow<(), String> {
        let parts = object.0.iter().map(|part| part.as_ident().map(|it| &*it.value));
        let name = parts.collect::<Option<Vec<_>>>().and_then(|parts| name(&parts, self.dialect));
        name.map_or(ControlFlow::Break(()), ControlFlow::Continue)
    }

    fn read(&mut self, table: &ObjectName) -> Flow {
        let name = self.name_of(table)?;
        let is_defined = |scope: &Scope| scope.names[..scope.visible].contains(&name);
        if table.0.len() == 1 && (self.queries.iter().any(is_defined) || name == "dual") {
            return Flow::Continue(());
        }
        if self.queries.iter().any(|scope| scope.locks) {
            self.access.add(Level::Lock, name.clone());
        }
        self.access.add(Level::Read, name);
        Flow::Continue(())
    }

    fn write(&mut self, table: &ObjectName) -> Flow {
        self.access.add(Level::Write, self.name_of(table)?);
        Flow::Continue(())
    }

    fn write_factor(&mut self, factor: &TableFactor) -> Flow {
        match factor {
            TableFactor::Table { name, .. } => self.write(name),
            TableFactor::Derived { .. } => Flow::Continue(()),
            _ => Flow::Break(()),
        }
    }

    /// MySQL may write each table of a join.
    fn write_joined(&mut self, tables: &TableWithJoins) -> Flow {
        self.write_factor(&tables.relation)?;
        tables.joins.iter().try_for_each(|join| self.write_factor(&join.relation))
    }

    fn call(&mut self, function: &ObjectName, arguments: &[FunctionArg]) -> Flow {
        if self.is_definition && self.queries.is_empty() {
            // A default, a check or a part of an index.
            return Flow::Continue(());
        }
        let first = match arguments.first() {
            Some(FunctionArg::Unnamed(FunctionArgExpr::Expr(Expr::Value(value)))) => {
                value.value.clone().into_string()
            }
            _ => None,
        };
        functions::call(&self.name_of(function)?, first.as_deref(), self.dialect, &mut self.access);
        Flow::Continue(())
    }
}

impl Visitor for Finder {
    type Break = ();

    fn pre_visit_statement(&mut self, statement: &Statement) -> Flow {
        match statement {
            Statement::Query(_) => Flow::Continue(()),
            Statement::Insert(insert) => match &insert.table {
                TableObject::TableName(name) => self.write(name),
                _ => Flow::Break(()),
            },
            Statement::Update(update) => self.write_joined(&update.table),
            Statement::Delete(delete) => {
                let (FromTable::WithFromKeyword(from) | FromTable::WithoutKeyword(from)) =
                    &delete.from;
                let using = delete.using.as_ref().filter(|_| self.dialect == Dialect::MySql);
                using.unwrap_or(from).iter().try_for_each(|tables| self.write_joined(tables))
            }
            Statement::Merge(merge) => self.write_factor(&merge.table),
            Statement::Truncate(truncate) => {
                truncate.table_names.iter().try_for_each(|it| self.write(&it.name))
            }
            Statement::CreateTable(table) => self.write(&table.name),
            Statement::CreateView(view) => self.write(&view.name),
            Statement::CreateIndex(index) => self.write(&index.table_name),
            Statement::CreateSequence { name, .. } => self.write(name),
            Statement::AlterTable(table) => self.write(&table.name),
            Statement::Drop {
                object_type: ObjectType::Table | ObjectType::View | ObjectType::Sequence,
                names,
                ..
            } => names.iter().try_for_each(|name| self.write(name)),
            _ => Flow::Break(()),
        }
    }

    fn pre_visit_query(&mut self, query: &Query) -> Flow {
        if let SetExpr::Table(_) = *query.body {
            return Flow::Break(());
        }
        let definitions = query.with.iter().flat_map(|with| &with.cte_tables);
        let names = Vec::from_iter(definitions.map(|it| it.alias.name.value.to_lowercase()));
        let is_recursive = query.with.as_ref().is_some_and(|with| with.recursive);
        let visible = if is_recursive { names.len() } else { 0 };
        self.queries.push(Scope { names, visible, locks: !query.locks.is_empty() });
        Flow::Continue(())
    }

    fn post_visit_query(&mut self, _: &Query) -> Flow {
        self.queries.pop();
        // The definitions of a query are its first subqueries.
        if let Some(outer) = self.queries.last_mut() {
            outer.visible = outer.names.len().min(outer.visible + 1);
        }
        Flow::Continue(())
    }

    fn pre_visit_select(&mut self, select: &Select) -> Flow {
        if select.into.is_some() { Flow::Break(()) } else { Flow::Continue(()) }
    }

    fn pre_visit_table_factor(&mut self, factor: &TableFactor) -> Flow {
        match factor {
            TableFactor::Table { name, args: None, .. } => self.read(name),
            TableFactor::Table { name, args: Some(arguments), .. } => {
                self.call(name, &arguments.args)
            }
            TableFactor::Function { name, args, .. } => self.call(name, args),
            _ => Flow::Continue(()),
        }
    }

    fn pre_visit_expr(&mut self, expression: &Expr) -> Flow {
        match expression {
            Expr::Function(function) => match &function.args {
                FunctionArguments::List(list) => self.call(&function.name, &list.args),
                // `CURRENT_DATE` or `ARRAY(SELECT …)`.
                _ => Flow::Continue(()),
            },
            _ => Flow::Continue(()),
        }
    }
}
