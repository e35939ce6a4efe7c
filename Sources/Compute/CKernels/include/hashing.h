// BLAKE2b (RFC 7693) of one message, or of four side by side: its steps wait for each other, so one message
// leaves most of the processor idle.
//
// `NAME` picks the fastest of its versions, which give equal digests; these are exported only so that a test
// can prove it.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define ARB_HASH_LANES 4
/// Bytes that are hashed at a time.
#define ARB_HASH_BLOCK 128

/// A message on its way.
struct arb_hash {
    /// The digest's words, once the last block is in.
    uint64_t words[8];
    /// Bytes so far.
    uint64_t count;
};

/// A message of which nothing is in yet, for a digest of `digest_bytes` (1 to 64) without a key.
struct arb_hash arb_hash_begin(uint32_t digest_bytes);

/// Takes the next `blocks` x ARB_HASH_BLOCK bytes of a message. None of them ends it.
void arb_hash_one(struct arb_hash *message, const uint8_t *data, size_t blocks);
void arb_hash_one_avx2(struct arb_hash *message, const uint8_t *data, size_t blocks);
void arb_hash_one_base(struct arb_hash *message, const uint8_t *data, size_t blocks);

/// The same for each of four messages.
void arb_hash_four(struct arb_hash *messages, const uint8_t *const *data, size_t blocks);
void arb_hash_four_avx512(struct arb_hash *messages, const uint8_t *const *data, size_t blocks);
void arb_hash_four_avx2(struct arb_hash *messages, const uint8_t *const *data, size_t blocks);
void arb_hash_four_base(struct arb_hash *messages, const uint8_t *const *data, size_t blocks);

/// Takes the last `count` bytes of a message, all that are left: 0 only of an empty one.
void arb_hash_end(struct arb_hash *message, const uint8_t *data, size_t count);

#ifdef __cplusplus
}
#endif
