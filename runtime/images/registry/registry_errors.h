// What a registry's refusal becomes for the user: Docker's texts.
// Source: moby distribution/errors.go (translatePullError); distribution-spec 1.0 "Error Codes".
#pragma once
#include "events/base/result.h"
#include "runtime/images/reference.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::images {

Refusal registry_refusal(const HttpReply& reply, const Reference& reference);  // of a pull
Refusal plain_registry_refusal(const HttpReply& reply);  // of a push or a login: "denied: <the registry's words>"

}  // namespace skein::images
