//! The statuses of HTTP that have a meaning for a verdict.

/// A login is missing or gone.
pub const UNAUTHORIZED: u16 = 401;
/// A user has no login, or no right.
pub const DENIED: [u16; 2] = [UNAUTHORIZED, 403];
pub const NOT_FOUND: u16 = 404;
pub const CONFLICT: u16 = 409;
pub const LOCKED: u16 = 423;
/// A limit of the rate, which is approximate by design.
pub const TOO_MANY_REQUESTS: u16 = 429;
/// An unhandled error. Higher statuses may report an overload.
pub const INTERNAL_ERROR: u16 = 500;

/// True for the answer of an application that has decided against a request, and has not done its work.
pub fn is_refusal(status: u16) -> bool {
    (300..INTERNAL_ERROR).contains(&status) && status != TOO_MANY_REQUESTS
}
