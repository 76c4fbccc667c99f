// What secrets and configs share: a small named file handed to tasks. Only limits, texts and events differ, by kind.
//
// Data never lies in the log: it is a detached payload. Other data is a new version (file_versions.h); the old one is
// erased, or kept for a while (kept_contents.h).
// Messages never contain data. Invariants and refusals: see secret.h and config.h.
// Source: swarmkit manager/controlapi/secret.go and config.go; swarm-features section 15. Pure: any thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "events/domain/decision.h"
#include "events/proto/state.pb.h"

namespace skein::file {

using Labels = google::protobuf::RepeatedPtrField<Label>;
using Ids = google::protobuf::RepeatedPtrField<std::string>;

struct Kind {
  std::string_view word;       // "secret", "config": as refusals say it
  std::size_t data_bytes_end;  // data must be smaller than this
  // Make an event the kind's own, and return what the event says.
  FileSpec& (*created)(Event&);
  Labels& (*relabelled)(Event&);
  void (*removed)(Event&);
  Ids& (*inherits)(Event&);  // of the event that `created` makes
  ContentReplaced& (*replaced)(Event&);
  ContentReissued& (*reissued)(Event&);
  bool secret;
};

inline constexpr std::size_t kNameBytesMax = 64;
inline constexpr int kInheritsMax = 64;  // FileVersions.inherits; the oldest are forgotten

struct Relabel {
  std::uint64_t expected_revision;
  const FileSpec& spec;
  const std::string* data;  // nullptr: not given
  bool alone = false;       // see ContentReplaced
};

// What RelabelSecret and RelabelConfig have in common. Refers to the command.
struct Update {
  const std::string& id;
  Relabel relabel;
  const std::string& compare_with;
};
Update update_in(const Command& command);  // REQUIRES: it is one of these two

// What an update with data depends on, besides the file.
struct UpdateFacts {
  const Cluster& cluster;
  const KeptContents& kept;
  std::string same_as;  // the content that equals the data: the current one, or one that a service uses; empty: none
  bool has_held_service{};  // a service that a reissue would reach was rolled back from the current content
};

bool same_data(const std::string& a, const std::string& b);  // in constant time for a given size

bool is_name(std::string_view name);

// REQUIRES state.id preset. Refused: name, labels, driver or size of the data; exists already.
Result<Decision> decide_create(const Kind& kind, const File& state, const FileSpec& spec, const std::string& data,
                               Rng& rng);
// Nothing if the labels are the same. Refused: not found; name or data differ; revision moved on.
Result<Decision> decide_relabel(const Kind& kind, const File& state, const Relabel& relabel, const Payload& stored);
// Refused: not found; services use it, which are named.
Result<Decision> decide_remove(const Kind& kind, const File& state, const std::vector<std::string>& services);

// With the setting secrets.versions. REQUIRES relabel.data.
// Refused: not found; name, driver or template driver differ; revision moved on; labels; size of the data.
Result<Decision> decide_update(const Kind& kind, const File& state, const Relabel& relabel, const UpdateFacts& facts,
                               Rng& rng);
// As decide_remove(), but the content is kept if the settings say so, or if a kept version has it, too.
Result<Decision> decide_remove(const Kind& kind, const File& state, const std::vector<std::string>& services,
                               const Cluster& cluster, const KeptContents& kept);
// Creates the file with a kept content, or makes that the content of an existing one. REQUIRES state.id preset.
// Refused: as a creation or an update; no kept version of this kind and name has the content.
Result<Decision> decide_restore(const Kind& kind, const File& state, const FileSpec& spec, const std::string& content,
                                const KeptContents& all_kept);

void inherit(File& state, const Ids& ids);
void replace(File& state, const ContentReplaced& replaced, const RecordHead& head);
void reissue(File& state, const ContentReissued& reissued, const RecordHead& head);
void create(File& state, const std::string& id, const FileSpec& spec, const RecordHead& head);
void relabel(File& state, const Labels& labels, const RecordHead& head);

}  // namespace skein::file
