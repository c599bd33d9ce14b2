/*
 * A PKCS#11 library that passes calls to SoftHSM, and notes logins and logouts in FOLDER/calls. Other files there hold a number:
 *   result   the result of each login and signature
 *   login    the result of each login alone; -1 ends the process
 *   refusal  the result of a login that SoftHSM refuses
 *   once     the result of the next signature
 *   longest  the longest text that it signs
 *   flags    the flags of the token. Without CKF_LOGIN_REQUIRED, a session needs no login.
 */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FINALIZE = 2, TOKEN_INFO = 7, OPEN = 13, LOGIN = 19, LOGOUT = 20, SIGN_INIT = 43, SIGN = 44 };
static void *list[69];
static long (**real)(long, ...), key;

static long number(const char *path, long value) {
  FILE *file = fopen(path, "r");
  if (file) fscanf(file, "%ld", &value), fclose(file);
  return value;
}
static void note(const char *call) {
  FILE *file = fopen(FOLDER "/calls", "a");
  if (file) fputs(call, file), fclose(file);
}
static long token_info(long slot, long *info) {
  long result = real[TOKEN_INFO](slot, info);
  info[12] = number(FOLDER "/flags", info[12]);
  memcpy(info + 10, "4711            ", 16);
  return result;
}
static long open_session(long slot, long flags, void *data, void *notify, long *session) {
  return real[OPEN](slot, flags, data, notify, session) ?: number(FOLDER "/flags", 4) & 4 ? 0 : real[LOGIN](*session, 1L, PIN, strlen(PIN));
}
static long login(long session, long user, char *pin, long size) {
  long own = (note("login "), number(FOLDER "/login", 0));
  if (own == -1) _Exit(1);
  long result = own ?: number(FOLDER "/result", 0) ?: real[LOGIN](session, user, pin, size);
  return result ? number(FOLDER "/refusal", result) : 0;
}
static long logout(long session) { return note("logout "), real[LOGOUT](session); }
static long finalize(long reserved) { return note("finalize "), real[FINALIZE](reserved); }
/* A failed signature must leave no operation open, so SoftHSM begins it only in `sign`. */
static long sign_init(long session, void *mechanism, long object) { return key = object, 0; }
static long sign(long session, void *text, long size, void *out, long *length) {
  long eddsa[3] = {0x1057}, once = number(FOLDER "/once", 0);
  if (once) return remove(FOLDER "/once"), once;
  if (size > number(FOLDER "/longest", size)) return 0x21;
  return number(FOLDER "/result", 0) ?: real[SIGN_INIT](session, eddsa, key) ?: real[SIGN](session, text, size, out, length);
}

long C_GetFunctionList(void **result) {
  setenv("SOFTHSM2_CONF", FOLDER "/softhsm2.conf", 1);
  ((long (*)(void *))dlsym(dlopen(MODULE, RTLD_NOW | RTLD_DEEPBIND), "C_GetFunctionList"))(&real);
  *result = memcpy(list, real, sizeof list);
  list[FINALIZE] = finalize, list[TOKEN_INFO] = token_info, list[OPEN] = open_session, list[LOGIN] = login;
  list[LOGOUT] = logout, list[SIGN_INIT] = sign_init, list[SIGN] = sign;
  return 0;
}
