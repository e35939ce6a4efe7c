// OpenSSL's libcrypto and libssl.
#pragma once
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <time.h>

// Returns whether the processor has instructions for AES and for the multiplication that GCM needs.
#if defined(__x86_64__)
#include <cpuid.h>
static inline int openssl_has_aes_instructions(void) {
  unsigned a, b, features, d;
  return __get_cpuid(1, &a, &b, &features, &d) && (features & bit_AES) && (features & bit_PCLMUL);
}
#else
#include <sys/auxv.h>
static inline int openssl_has_aes_instructions(void) {
  // These are the bits HWCAP_AES and HWCAP_PMULL of ARM64.
  return (getauxval(AT_HWCAP) & 0x18) == 0x18;
}
#endif

// Swift cannot call a function with a variable number of arguments.
static inline EVP_PKEY *openssl_new_p256_key(void) { return EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256"); }

// Swift does not import the macros that the next two functions call.
static inline void openssl_set_up_server(SSL_CTX *context) {
  if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION) {
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  }
  // TLS 1.2 also has ciphers without forward secrecy or without encryption.
  SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES");
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  // Clients resume with tickets, for which the server needs no memory.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
}

static inline int openssl_add_to_chain(SSL_CTX *context, X509 *certificate) {
  return (int)SSL_CTX_add1_chain_cert(context, certificate);
}

// Returns the seconds since 1970, or 0 for an invalid time.
static inline long openssl_unix_time(const ASN1_TIME *time) {
  struct tm parts;
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}
