//! The module as Node loads it: `verifyAll(batch)` and `hasTable(key)`. Each takes a `Uint8Array`, which no other thread may change meanwhile.
//! These few calls of Node-API are declared here, because a binding library would more than double the build.

use std::ffi::{CStr, c_char, c_void};
use std::panic::catch_unwind;
use std::ptr::{null, null_mut};

/// Any of Node's opaque pointers.
type Handle = *mut c_void;
type Callback = unsafe extern "C" fn(env: Handle, call: Handle) -> Handle;

const OK: i32 = 0;
const UINT8_ARRAY: i32 = 1;

unsafe extern "C" {
    fn napi_create_buffer_copy(
        env: Handle,
        length: usize,
        from: *const u8,
        data: *mut Handle,
        made: *mut Handle,
    ) -> i32;
    fn napi_create_function(
        env: Handle,
        name: *const c_char,
        length: usize,
        callback: Callback,
        data: Handle,
        made: *mut Handle,
    ) -> i32;
    fn napi_get_boolean(env: Handle, value: bool, made: *mut Handle) -> i32;
    fn napi_get_cb_info(
        env: Handle,
        call: Handle,
        count: *mut usize,
        arguments: *mut Handle,
        this: *mut Handle,
        data: *mut Handle,
    ) -> i32;
    fn napi_get_typedarray_info(
        env: Handle,
        array: Handle,
        kind: *mut i32,
        length: *mut usize,
        data: *mut Handle,
        buffer: *mut Handle,
        offset: *mut usize,
    ) -> i32;
    fn napi_set_named_property(env: Handle, object: Handle, name: *const c_char, value: Handle) -> i32;
    fn napi_throw_error(env: Handle, code: *const c_char, message: *const c_char) -> i32;
}

/// Node calls this once in each thread that loads the module.
#[unsafe(no_mangle)]
unsafe extern "C" fn napi_register_module_v1(env: Handle, exports: Handle) -> Handle {
    for (name, callback) in [(c"verifyAll", verify_all as Callback), (c"hasTable", has_table)] {
        let mut function = null_mut();
        // SAFETY: the handles are Node's. After a failure the function is missing, which the check at the start finds.
        unsafe {
            if napi_create_function(env, name.as_ptr(), name.count_bytes(), callback, null_mut(), &mut function) == OK {
                napi_set_named_property(env, exports, name.as_ptr(), function);
            }
        }
    }
    exports
}

unsafe extern "C" fn verify_all(env: Handle, call: Handle) -> Handle {
    // SAFETY: the handles are Node's, and Node copies the bytes of the result.
    unsafe {
        answer(env, call, crate::verify_all, |valid, made| {
            napi_create_buffer_copy(env, valid.len(), valid.as_ptr(), null_mut(), made)
        })
    }
}

unsafe extern "C" fn has_table(env: Handle, call: Handle) -> Handle {
    // SAFETY: the handles are Node's.
    unsafe { answer(env, call, crate::has_table, |has, made| napi_get_boolean(env, has, made)) }
}

/// Runs `work` on the bytes of the first argument. Every failure, also a panic, becomes an exception in JavaScript.
unsafe fn answer<T>(
    env: Handle,
    call: Handle,
    work: fn(&[u8]) -> T,
    convert: impl FnOnce(T, *mut Handle) -> i32,
) -> Handle {
    let throw = |message: &CStr| {
        // SAFETY: the handle is Node's.
        unsafe { napi_throw_error(env, null(), message.as_ptr()) };
        null_mut()
    };
    let (mut count, mut argument, mut kind, mut length, mut data) = (1, null_mut(), 0, 0, null_mut());
    // SAFETY: there is room for `count` arguments. Node fills in `undefined` for a missing one.
    let is_array = unsafe {
        napi_get_cb_info(env, call, &mut count, &mut argument, null_mut(), null_mut()) == OK
            && napi_get_typedarray_info(env, argument, &mut kind, &mut length, &mut data, null_mut(), null_mut()) == OK
    };
    if !is_array || kind != UINT8_ARRAY {
        return throw(c"the argument must be a Uint8Array");
    }
    // SAFETY: the array lives until this call returns, and no JavaScript runs meanwhile. An empty or detached array may have no address.
    let bytes = if length == 0 { &[] } else { unsafe { std::slice::from_raw_parts(data.cast::<u8>(), length) } };
    let Ok(result) = catch_unwind(|| work(bytes)) else { return throw(c"the verifier has panicked") };
    let mut made = null_mut();
    if convert(result, &mut made) == OK { made } else { throw(c"Node has refused the result") }
}
