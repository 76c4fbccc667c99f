// When a request to a registry is repeated, and after which pause. Pure; any thread.
//
// Source: moby distribution/xfer/download.go and upload.go; RFC 9110, 10.2.3 (Retry-After).
#pragma once
#include <chrono>
#include <optional>

#include "runtime/system/http/http_fetch.h"

namespace skein::images {

bool is_worth_a_retry(long status);

// What the header Retry-After asks for; 0 without one. A date is compared with the reply's header Date.
std::chrono::seconds retry_after(const HttpReply& reply);

enum class RetryKind : unsigned char {
  quick,  // 0.2, 0.4, 0.8 s ...: for manifests, whose callers wait or have other sources, and after partial progress
  blob,   // 1, 2, 3 ... times the delay
};

// The pause after so many failed attempts, at least as long as the registry has `asked`. nullopt: it asks for more than
// the caller waits, so the request fails at once.
std::optional<std::chrono::milliseconds> retry_pause(RetryKind kind, int failures, std::chrono::seconds delay,
                                                     std::chrono::seconds asked);

}  // namespace skein::images
