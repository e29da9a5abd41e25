//! `#[stormglass::test]`: a test whose body runs in the simulator.

use proc_macro2::{Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::parse::{ParseStream, Parser};
use syn::{Attribute, Error, LitBool, LitStr, Meta, Token, parenthesized};

/// The attributes that belong to the function which the test harness calls. All others act within the simulator.
const OF_HARNESS: [&str; 7] = ["ignore", "doc", "allow", "expect", "warn", "deny", "forbid"];

const UNSUPPORTED: &str = "#[stormglass::test] runs only on x86-64 Linux with glibc";

/// The arguments of the attribute.
#[derive(Default)]
struct Arguments {
    is_multi_thread: bool,
    /// Each argument of tokio's attribute with its value. The builder of a runtime has a method of that name.
    of_runtime: Vec<(Ident, TokenStream)>,
    /// The first argument that only an async function can have.
    of_tokio: Option<Ident>,
    seeds: Option<TokenStream>,
    with: Option<TokenStream>,
}

/// The function of a test.
struct Function {
    attributes: Vec<Attribute>,
    is_async: bool,
    name: Ident,
    /// All tokens after the attributes.
    item: TokenStream,
}

pub(crate) fn expand(arguments: TokenStream, item: TokenStream) -> Result<TokenStream, Error> {
    let Function { attributes, is_async, name, item: function } = function.parse2(item)?;
    let arguments = Arguments::parse(arguments)?;
    let body = arguments.body(&name, is_async)?;
    let (mut outer, mut inner, mut expected_panic) = (Vec::new(), Vec::new(), quote!(None));
    for attribute in attributes {
        if attribute.path().is_ident("should_panic") {
            let text = expected_text(&attribute)?;
            expected_panic = quote!(Some(#text));
        } else if OF_HARNESS.iter().any(|name| attribute.path().is_ident(name)) {
            outer.push(attribute);
        } else {
            inner.push(attribute);
        }
    }
    let supported = quote!(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"));
    let is_ignored = outer.iter().any(|attribute| attribute.path().is_ident("ignore"));
    let skip = (!is_ignored).then(|| quote!(#[cfg_attr(not(#supported), ignore = #UNSUPPORTED)]));
    let seeds = arguments.seeds.map_or(quote!(None), |seeds| quote!(Some(#seeds)));
    let with = arguments.with.unwrap_or(quote!(|programs| programs));
    Ok(quote! {
        #[::core::prelude::v1::test]
        #skip
        #(#outer)*
        fn #name() {
            #(#inner)*
            #function

            #[cfg(#supported)]
            ::stormglass::internal::check_test(
                ::stormglass::internal::Test {
                    name: ::core::concat!(::core::module_path!(), "::", ::core::stringify!(#name)),
                    body: #body,
                    expected_panic: ::core::option::Option::#expected_panic,
                    with: #with,
                },
                ::core::option::Option::#seeds,
            );
            #[cfg(not(#supported))]
            {
                let _ = #name;
                ::core::panic!(#UNSUPPORTED);
            }
        }
    })
}

fn function(input: ParseStream<'_>) -> Result<Function, Error> {
    let attributes = input.call(Attribute::parse_outer)?;
    let item = input.fork().parse()?;
    let mut is_async = false;
    while !input.peek(Token![fn]) {
        is_async |= input.peek(Token![async]);
        let no_function = |_| Error::new(Span::call_site(), "only a function can be a test");
        input.parse::<TokenTree>().map_err(no_function)?;
    }
    input.parse::<Token![fn]>()?;
    let name: Ident = input.parse()?;
    if input.peek(Token![<]) {
        return Err(input.error("a test has no generic parameters: remove them"));
    }
    let parameters;
    parenthesized!(parameters in input);
    if !parameters.is_empty() {
        return Err(parameters.error("a test has no parameters: remove them"));
    }
    input.parse::<TokenStream>()?;
    Ok(Function { attributes, is_async, name, item })
}

/// The part of the message that a `#[should_panic]` expects.
fn expected_text(attribute: &Attribute) -> Result<TokenStream, Error> {
    match &attribute.meta {
        Meta::Path(_) => Ok(quote!("")),
        Meta::NameValue(pair) => Ok(pair.value.to_token_stream()),
        Meta::List(list) => match &pairs(list.tokens.clone())?[..] {
            [(name, text)] if name == "expected" => Ok(text.clone()),
            _ => Err(Error::new_spanned(list, "write `should_panic(expected = \"TEXT\")`")),
        },
    }
}

/// Reads a list such as `seeds = 0..9, with = |it| it`.
fn pairs(list: TokenStream) -> Result<Vec<(Ident, TokenStream)>, Error> {
    let is =
        |token: &TokenTree, sign| matches!(token, TokenTree::Punct(it) if it.as_char() == sign);
    let tokens = Vec::from_iter(list);
    let parts = tokens.split(|token| is(token, ',')).filter(|part| !part.is_empty());
    parts
        .map(|part| match part {
            [TokenTree::Ident(name), sign, value @ ..] if is(sign, '=') && !value.is_empty() => {
                Ok((name.clone(), value.iter().cloned().collect()))
            }
            _ => Err(Error::new(part[0].span(), "write `NAME = VALUE`, such as `seeds = 0..1000`")),
        })
        .collect()
}

impl Arguments {
    fn parse(list: TokenStream) -> Result<Arguments, Error> {
        let mut arguments = Arguments::default();
        for (name, value) in pairs(list)? {
            match &*name.to_string() {
                "seeds" => arguments.seeds = Some(value),
                "with" => arguments.with = Some(value),
                _ => arguments.add_of_tokio(name, value)?,
            }
        }
        for (name, value) in &arguments.of_runtime {
            let is_true = || syn::parse2(value.clone()).is_ok_and(|it: LitBool| it.value);
            if name == "worker_threads" && !arguments.is_multi_thread {
                return Err(Error::new(name.span(), "add `flavor = \"multi_thread\"` for workers"));
            }
            if name == "start_paused" && arguments.is_multi_thread && is_true() {
                let problem = "only one thread can pause its time: remove the `flavor`";
                return Err(Error::new(name.span(), problem));
            }
        }
        Ok(arguments)
    }

    fn add_of_tokio(&mut self, name: Ident, value: TokenStream) -> Result<(), Error> {
        match &*name.to_string() {
            "flavor" => {
                let flavor: LitStr = syn::parse2(value)?;
                self.is_multi_thread = match &*flavor.value() {
                    "multi_thread" => true,
                    "current_thread" | "local" => false,
                    _ => {
                        let problem =
                            "the flavors are \"current_thread\", \"multi_thread\" and \"local\"";
                        return Err(Error::new(flavor.span(), problem));
                    }
                };
            }
            "worker_threads" | "start_paused" => self.of_runtime.push((name.clone(), value)),
            // The expansion needs no path to tokio.
            "crate" => {}
            _ => {
                let problem = format!(
                    "`{name}` is unknown: the arguments are `seeds`, `with`, `flavor`, `worker_threads` and `start_paused`"
                );
                return Err(Error::new(name.span(), problem));
            }
        }
        self.of_tokio.get_or_insert(name);
        Ok(())
    }

    /// The expression for the body of the function with this name.
    fn body(&self, name: &Ident, is_async: bool) -> Result<TokenStream, Error> {
        let report = quote!(::std::process::Termination::report);
        if !is_async {
            if let Some(argument) = &self.of_tokio {
                return Err(Error::new(
                    argument.span(),
                    "only an `async fn` has a runtime: add `async`",
                ));
            }
            return Ok(quote!(::stormglass::internal::Body::Blocking(|| #report(#name()))));
        }
        let is_multi_thread = self.is_multi_thread;
        let options = self.of_runtime.iter().map(|(name, value)| quote!(_builder.#name(#value);));
        Ok(quote! {
            ::stormglass::internal::Body::Async(
                || ::std::boxed::Box::pin(async { #report(#name().await) }),
                ::stormglass::internal::Runtime {
                    is_multi_thread: #is_multi_thread,
                    configure: |_builder| { #(#options)* },
                },
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(arguments: TokenStream, item: TokenStream) -> String {
        expand(arguments, item).expect_err("it is refused").to_string()
    }

    #[test]
    fn each_mistake_is_named_with_its_remedy() {
        let test = || {
            quote!(
                async fn test() {}
            )
        };
        assert!(error(quote!(seed = 1), test()).contains("the arguments are `seeds`"));
        assert!(error(quote!(0..9), test()).contains("NAME = VALUE"));
        assert!(error(quote!(flavor = "many"), test()).contains("the flavors are"));
        assert!(error(quote!(worker_threads = 2), test()).contains("multi_thread"));
        let paused = quote!(flavor = "multi_thread", start_paused = true);
        assert!(error(paused, test()).contains("remove the `flavor`"));
        assert!(
            error(
                quote!(start_paused = true),
                quote!(
                    fn test() {}
                )
            )
            .contains("add `async`")
        );
        assert!(
            error(
                quote!(),
                quote!(
                    fn test(a: u8) {}
                )
            )
            .contains("no parameters")
        );
        assert!(
            error(
                quote!(),
                quote!(
                    fn test<T>() {}
                )
            )
            .contains("no generic")
        );
        assert!(
            error(
                quote!(),
                quote!(
                    struct Test;
                )
            )
            .contains("only a function")
        );
    }
}
