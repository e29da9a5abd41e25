//! The functions of CPython 3.8 to 3.14 that the tracer calls.
#![allow(non_snake_case, reason = "the fields have the names of their symbols")]

use core::ffi::{CStr, c_char, c_int, c_long, c_void};
use core::mem::MaybeUninit;

/// Any object, and also the state of a thread or of an interpreter.
pub type Object = *mut c_void;
pub type Text = *const c_char;

pub type TraceFunction = unsafe extern "C" fn(Object, Object, c_int, Object) -> c_int;
pub type AuditHook = unsafe extern "C" fn(Text, Object, Object) -> c_int;

/// `PyMethodDef`, for a function with `METH_FASTCALL`.
#[repr(C)]
pub struct Method {
    pub name: Text,
    pub function: unsafe extern "C" fn(Object, *const Object, isize) -> Object,
    pub flags: c_int,
    pub documentation: Text,
}

macro_rules! symbols {
    (required { $($name:ident: $kind:ty,)* } optional { $($other:ident: $other_kind:ty,)* }) => {
        /// The addresses of the symbols.
        #[repr(C)]
        pub struct Python {
            $(pub $name: $kind,)*
            $(pub $other: Option<$other_kind>,)*
        }

        const REQUIRED: usize = [$(stringify!($name)),*].len();
        pub const NAMES: &str = concat!($(stringify!($name), " ",)* $(stringify!($other), " ",)* "\0");
    };
}

symbols! {
    required {
        _Py_NoneStruct: Object,
        Py_DecRef: unsafe extern "C" fn(Object),
        Py_IncRef: unsafe extern "C" fn(Object),
        PyCFunction_NewEx: unsafe extern "C" fn(*const Method, Object, Object) -> Object,
        PyErr_Clear: unsafe extern "C" fn(),
        PyEval_RestoreThread: unsafe extern "C" fn(Object),
        PyEval_SaveThread: unsafe extern "C" fn() -> Object,
        PyEval_SetTrace: unsafe extern "C" fn(Option<TraceFunction>, Object),
        PyFrame_GetLineNumber: unsafe extern "C" fn(Object) -> c_int,
        PyGILState_GetThisThreadState: unsafe extern "C" fn() -> Object,
        PyImport_AddModule: unsafe extern "C" fn(Text) -> Object,
        PyInterpreterState_Main: unsafe extern "C" fn() -> Object,
        PyInterpreterState_ThreadHead: unsafe extern "C" fn(Object) -> Object,
        PyLong_AsLong: unsafe extern "C" fn(Object) -> c_long,
        PyObject_CallMethod: unsafe extern "C" fn(Object, Text, Text, ...) -> Object,
        PyObject_CallObject: unsafe extern "C" fn(Object, Object) -> Object,
        PyObject_GetAttr: unsafe extern "C" fn(Object, Object) -> Object,
        PyObject_GetAttrString: unsafe extern "C" fn(Object, Text) -> Object,
        PyObject_Hash: unsafe extern "C" fn(Object) -> isize,
        PySys_AddAuditHook: unsafe extern "C" fn(AuditHook, Object) -> c_int,
        PySys_GetObject: unsafe extern "C" fn(Text) -> Object,
        PyThreadState_Next: unsafe extern "C" fn(Object) -> Object,
        PyThreadState_Swap: unsafe extern "C" fn(Object) -> Object,
        PyUnicode_AsUTF8: unsafe extern "C" fn(Object) -> Text,
        PyUnicode_InternFromString: unsafe extern "C" fn(Text) -> Object,
    }
    optional {
        _Py_NegativeRefcount: unsafe extern "C" fn(),
        _PyThreadState_UncheckedGet: unsafe extern "C" fn() -> Object,
        PyFrame_GetCode: unsafe extern "C" fn(Object) -> Object,
        PyThreadState_GetUnchecked: unsafe extern "C" fn() -> Object,
    }
}

/// The position of `f_code` among the words of a frame in 3.8, which has no function for it.
const CODE_OF_FRAME: usize = 4;

impl Python {
    /// The symbols whose addresses the simulator has written. `None` if a required one is missing.
    ///
    /// # Safety
    ///
    /// Each word is 0, or the address of its symbol.
    pub unsafe fn of(words: &MaybeUninit<Python>) -> Option<&Python> {
        // SAFETY: The required fields come first, and the optional ones are valid with 0.
        unsafe {
            let required = &*words.as_ptr().cast::<[usize; REQUIRED]>();
            required.iter().all(|address| *address != 0).then(|| words.assume_init_ref())
        }
    }

    /// True for a build with `--with-pydebug`.
    pub fn is_debug_build(&self) -> bool {
        self._Py_NegativeRefcount.is_some()
    }

    /// The state of the calling thread, if it has the GIL.
    pub fn own_thread(&self) -> Option<Object> {
        let current = self.PyThreadState_GetUnchecked.or(self._PyThreadState_UncheckedGet)?;
        // SAFETY: Any thread may call both at any time.
        let (current, own) = unsafe { (current(), (self.PyGILState_GetThisThreadState)()) };
        (current == own && !own.is_null()).then_some(own)
    }
}

/// These need the GIL, and valid objects.
impl Python {
    /// The state of the latest thread, if the interpreter has several.
    pub unsafe fn latest_of_several(&self) -> Option<Object> {
        // SAFETY: The caller has a thread, so the list is not empty.
        unsafe {
            let latest = (self.PyInterpreterState_ThreadHead)((self.PyInterpreterState_Main)());
            (!(self.PyThreadState_Next)(latest).is_null()).then_some(latest)
        }
    }

    /// The result of a function, unless it has failed. Clears its exception.
    pub unsafe fn checked<T>(&self, result: *mut T) -> Option<*mut T> {
        if result.is_null() {
            // SAFETY: The caller has the GIL.
            unsafe { (self.PyErr_Clear)() };
        }
        (!result.is_null()).then_some(result)
    }

    /// Borrows an attribute that its object keeps alive.
    pub unsafe fn attribute(&self, object: Object, name: &CStr) -> Option<Object> {
        // SAFETY: As the caller's.
        unsafe { self.borrow((self.PyObject_GetAttrString)(object, name.as_ptr())) }
    }

    /// Gives a new reference up, unless the function that returned it has failed.
    pub unsafe fn borrow(&self, result: Object) -> Option<Object> {
        // SAFETY: As the caller's.
        unsafe { self.checked(result).inspect(|object| (self.Py_DecRef)(*object)) }
    }

    /// The UTF-8 of a string, which lives as long as the string.
    pub unsafe fn text(&self, string: Object) -> Option<Text> {
        // SAFETY: As the caller's.
        unsafe {
            self.checked((self.PyUnicode_AsUTF8)(string).cast_mut()).map(<*mut _>::cast_const)
        }
    }

    /// Borrows the code object of a frame.
    pub unsafe fn code_of(&self, frame: Object) -> Option<Object> {
        // SAFETY: As the caller's.
        unsafe {
            match self.PyFrame_GetCode {
                Some(code_of) => self.borrow(code_of(frame)),
                None => Some(*frame.cast::<Object>().add(CODE_OF_FRAME)),
            }
        }
    }
}
