// Versions of secrets and configs, as services see them: which content a reference means, and when it changes.
//
// FileReference.content pins a content by its digest; empty means the file's first content, so specs and events are as
// in earlier releases until a content is replaced. Only the leader sets pins. A reference is *due* if its file was
// issued after the service's spec was set. Each update of a service takes the current content for the references that
// are due and leaves the others, so a rollback stays until the file is issued again.
// Design: docs/dev/design/secret-versions.md. Pure: any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"
#include "events/proto/state.pb.h"

namespace skein::file_versions {

using FileLabels = google::protobuf::RepeatedPtrField<Label>;
// Finds a secret or a config by id; nullptr if there is none.
using FindFile = std::function<const File*(bool secret, const std::string& id)>;

// The digest of the content that `reference` means. REQUIRES: `file` is the object that it refers to.
const std::string& content_of(const File& file, const FileReference& reference);
std::uint64_t number_of(const File& file);  // of the current version, from 1
// The number of the newest version of `file` with this content; 0 if it is neither current nor kept.
std::uint64_t number_of(const KeptContents& kept, const File& file, const std::string& content);
// Whether a spec may name this content of `file`: it is current, or kept of `file` or of one that it was restored from.
bool can_pin(const KeptContents& kept, const File& file, const std::string& content);

// Calls visit(reference, is_secret) for each secret and config of `spec`.
template <class Visit>
void each_reference(const ServiceSpec& spec, const Visit& visit) {
  for (const FileReference& reference : spec.task().container().secrets()) visit(reference, true);
  for (const FileReference& reference : spec.task().container().configs()) visit(reference, false);
}
bool has_references(const ServiceSpec& spec);

// Calls visit(reference) for each reference of `spec` to `file`.
template <class Visit>
void each_reference_to(const File& file, const ServiceSpec& spec, const Visit& visit) {
  each_reference(spec, [&](const FileReference& reference, bool /*secret*/) {
    if (reference.id() == file.id()) visit(reference);
  });
}

std::string_view stack_of(const FileLabels& labels);  // empty: none
bool is_in_stack_of(const File& file, const Service& service);

// The index of the record that made this reference of `service` due; 0: it is not due.
std::uint64_t due_since(const Service& service, const File& file, const FileReference& reference);
// The index of the newest record that made a reference of `service` due; 0: none is due.
std::uint64_t due_since(const Service& service, const FindFile& find);

// The contents that new data of `size` bytes is compared with: the current one, then old ones of this size that
// `services` use, up to kComparedMax in all.
inline constexpr std::size_t kComparedMax = 8;
std::vector<std::string> comparable(const KeptContents& kept, const File& file,
                                    const std::vector<const Service*>& services, std::size_t size);

// Sets the pins of a spec that is to replace that of `service`, whatever pins it has. A new service is an empty one.
void pin(ServiceSpec& spec, const Service& service, const FindFile& find);
// Keeps the pins of `spec`, but clears those that name a first content. Refused as by check_pins().
Result<void> keep_pins(ServiceSpec& spec, const KeptContents& kept, const FindFile& find);
// Refused (failed_precondition): a reference means a content that was destroyed, or that is not of its file.
Result<void> check_pins(const ServiceSpec& spec, const KeptContents& kept, const FindFile& find);

}  // namespace skein::file_versions
