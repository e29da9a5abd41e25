//! Reads the stacks that runtimes print.

/// A frame of a stack, with its place in the source code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The name of its function, which may be empty.
    pub function: String,
    /// The path that the runtime knows. That of Java begins with the package.
    pub file: String,
    /// From 1.
    pub line: u32,
    /// From 1. Only JavaScript has it.
    pub column: Option<u32>,
}

/// Splits `TEXT:NUMBER`.
fn numbered(text: &str) -> Option<(&str, u32)> {
    let (rest, number) = text.rsplit_once(':')?;
    (!rest.is_empty()).then_some((rest, number.parse().ok()?))
}

/// Gives each frame of V8 its own line. Node.js 18 prints them without any separator.
pub fn with_line_breaks(stack: &str) -> String {
    if stack.contains('\n') {
        return stack.to_owned();
    }
    let (mut lines, mut start, mut depth) = (String::new(), 0, 0u32);
    for (at, letter) in stack.char_indices() {
        let (before, end) = (&stack[start..at], at + letter.len_utf8());
        let is_last = match letter {
            // Other parentheses are part of a path.
            '(' if depth > 0 || before.ends_with(' ') => {
                depth += 1;
                false
            }
            ')' if depth > 0 => {
                depth -= 1;
                depth == 0
            }
            // A frame without a function ends with its column.
            '0'..='9'
                if depth == 0 && !stack[end..].starts_with(|it: char| it.is_ascii_digit()) =>
            {
                numbered(&stack[start..end]).and_then(|it| numbered(it.0)).is_some()
            }
            _ => false,
        };
        if is_last {
            lines.extend([&stack[start..end], "\n"]);
            start = end;
        }
    }
    lines + &stack[start..]
}

impl Caller {
    /// Reads `FUNCTION (FILE:LINE)` and the further forms of V8, such as `at async FILE:LINE:COLUMN`.
    pub fn read(text: &str) -> Option<Caller> {
        let text = text
            .trim()
            .trim_end_matches(" {")
            .trim_start_matches("at ")
            .trim_start_matches("async ");
        let (function, place) =
            text.strip_suffix(')').and_then(|it| it.split_once('(')).unwrap_or(("", text));
        let (rest, last) = numbered(place.trim_start_matches("file://"))?;
        let (file, line, column) =
            numbered(rest).map_or((rest, last, None), |(file, line)| (file, line, Some(last)));
        Some(Caller { function: function.trim().to_owned(), file: file.to_owned(), line, column })
    }

    /// Reads `from FILE:LINE:in 'FUNCTION'`.
    pub fn of_ruby(text: &str) -> Option<Caller> {
        let (place, function) = text.trim().strip_prefix("from ")?.split_once(":in ")?;
        let ((file, line), function) = (numbered(place)?, function.trim_matches(['`', '\'']));
        Some(Caller { function: function.to_owned(), file: file.to_owned(), line, column: None })
    }

    /// Reads `at MODULE/PACKAGE.CLASS.METHOD(FILE:LINE)`.
    pub fn of_java(text: &str) -> Option<Caller> {
        let caller = Caller::read(text.trim().strip_prefix("at ")?)?;
        let package = caller.function.rsplit('/').next()?.rsplitn(3, '.').nth(2);
        let folder = package.map(|it| it.replace('.', "/") + "/").unwrap_or_default();
        Some(Caller { file: folder + &caller.file, ..caller })
    }
}
