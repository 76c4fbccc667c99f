// ImageStore: the images on this machine. Content-addressed blobs, unpacked layers, names.
//
// Is: load, import, save, tag, list, inspect, remove, pull, push; layers ready for overlayfs. Is not: containers
// (runtime/containers mount the layers), scheduling of pulls (the caller's thread does the work; two pulls of one image
// share it). Layout under <data-root>/image: blobs/sha256/<hex> (manifests, configs), layers/<chain id>/ (unpacked
// diffs with overlayfs whiteouts), references.json (names -> image id), tmp/ (archives and layers half done), lock (one
// process at a time). Writes are atomic (rename, fsync): a kill -9 at any moment leaves either the old or the new
// state, and stray temporaries are removed on open. Source: OCI image-spec 1.0 (layer chain ids, whiteouts), Docker
// image-spec v1.2 (docker-archive), OCI distribution-spec 1.0 (pull). Digests of everything downloaded or loaded are
// verified. Threads: any at once.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/clock.h"
#include "events/base/result.h"
#include "runtime/images/registry/registry_settings.h"

namespace skein {

class Attempts;

// An OCI image configuration, what a container needs of it.
struct ImageConfig {
  std::vector<std::string> entrypoint;
  std::vector<std::string> cmd;
  std::vector<std::string> env;
  std::string user;
  std::string working_dir;
  std::string stop_signal;
  std::vector<std::string> volumes;
  std::vector<std::string> exposed_ports;                   // "80/tcp"
  std::vector<std::pair<std::string, std::string>> labels;  // sorted
  std::string healthcheck_json;                             // Docker's Healthcheck object, or empty
};

struct Image {
  std::string id;                    // "sha256:<hex>": digest of the config
  std::vector<std::string> tags;     // "whoami:latest", familiar form, sorted
  std::vector<std::string> digests;  // "whoami@sha256:..."
  std::int64_t created_s = 0;        // Unix seconds
  std::string created;               // as in the config, RFC 3339
  std::uint64_t size_bytes = 0;      // of the unpacked layers
  std::string architecture, os, variant, author, comment;
  ImageConfig config;
  std::vector<std::string> diff_ids;       // bottom first
  std::vector<std::uint64_t> layer_bytes;  // of each of them
  std::string parent;                      // id of the image that it was built on here; empty: not known
  bool intermediate = false;               // without a name, and another one was built on it
  std::string config_json;                 // the whole "config" object
  std::string step_json;                   // "container_config": the build step that made it; empty: none
  std::string last_tagged;                 // RFC 3339: when it was given a name on this node; empty: never
  WallTime named_at = {};  // from find(): when it got that name on this node; 0: the name came from another node
  // From find(): when a user built, loaded or tagged it under that name here; 0: the name is a registry's or a copy.
  WallTime own_since = {};
};

// Where one line of progress goes: Docker's jsonmessage objects (engine-api.md 4.4), one call a line.
using Progress = std::function<void(const nlohmann::json& line)>;
// Gives the next bytes of an upload; 0 at the end. An error ends the operation.
using ByteSource = std::function<Result<std::size_t>(char* into, std::size_t size_max)>;

struct RegistryCredentials {
  std::string username, password, identity_token, registry_token;
  std::string server = {};  // for which the client gave them: a host or a URL; empty: it has not said
};
// Decodes an X-Registry-Auth header (base64url JSON); empty text: anonymous.
Result<RegistryCredentials> parse_registry_auth(const std::string& header);

struct PullRequest {
  std::string reference;  // "name", "name:tag", "host:port/name@sha256:..."
  std::string platform;   // "linux/amd64"; empty: this machine's
  RegistryCredentials credentials;
  std::stop_token stop = {};  // cancels the pull, unless another caller waits for it
  bool retries = true;        // of distribution(), after a failure that may pass
};

// What a registry says of a reference, for GET /distribution.
struct Distribution {
  std::string media_type, digest;
  std::uint64_t size = 0;
  std::vector<std::pair<std::string, std::string>> platforms;  // architecture, os
};

struct PushRequest {
  std::string reference;  // "name", "name:tag"
  bool all_tags = false;  // of the name
  RegistryCredentials credentials;
  std::stop_token stop = {};
};

// An image made from another one: its layers, perhaps one more, and a configuration of its own.
struct DerivedImage {
  std::string base;         // image id; empty: none
  ByteSource layer;         // an archive of what changed, with whiteouts; null: nothing did
  std::string layer_files;  // the directory that it was made of, if nobody will change its files; empty: none
  std::string config_json;  // the "config" object
  std::string step_json;    // the build step, for the build cache; empty: none
  std::string created_by, comment, author;
  std::vector<std::string> names;  // as typed
  // Called with the id before the image exists, so that the caller can claim it before any prune. May be empty.
  std::function<void(const std::string& id)> on_id = {};
};

struct RemovedImage {
  std::vector<std::string> untagged, deleted;
  std::uint64_t freed_bytes = 0;  // of the layers that no other image has
};

// A root file system to import.
struct ImageImport {
  std::string repository, tag;       // empty: no name
  std::vector<std::string> changes;  // Dockerfile instructions
  std::string message;
  std::string platform;  // "linux/arm64"; empty: this machine's
};

// Which images prune is to keep.
struct PruneRules {
  std::int64_t keep_ns = 0;                   // after the last container of a task that had the image
  std::map<std::string, std::string> tagged;  // a tag of the cluster, by the first 12 hex digits of an id that it needs
};

// An image that prune leaves alone, so that a revert can return to it.
struct KeptImage {
  std::string tag;      // of the cluster, whose moment needs it; or empty, and then
  std::string service;  // that has run it here
  WallTime until;       // with `service`
};

// A worker must prove that its image has the digest that a reference names.
enum class ImageSender : unsigned char { manager, worker };

class ImageStore {
 public:
  struct Options {
    std::string root;  // <data-root>/image
    RegistrySettings registries;
    std::string certificates_root = "/etc/docker/certs.d";  // <host:port>/*.crt, X.cert, X.key
    std::uint32_t registry_silence_s = 30;                  // a registry that sends nothing for so long has failed
    std::shared_ptr<Attempts> attempts = {};                // null: ends of the daemon are not counted
  };
  virtual ~ImageStore() = default;
  static Result<std::unique_ptr<ImageStore>> open(Options options);

  virtual std::vector<Image> list() const = 0;
  virtual std::size_t count() const { return list().size(); }
  // By name, name:tag, name@digest, id or unique id prefix. not_found: "No such image: x"; fault: it is set aside,
  // because its configuration cannot be read. Such an image is listed and can be removed, or loaded or pulled again.
  virtual Result<Image> find(const std::string& reference) const = 0;
  // Reads no file. Empty: there is no such image. The default, for fakes, calls find().
  virtual std::string id_of(const std::string& reference) const {
    const Result<Image> image = find(reference);
    return image ? image->id : "";
  }
  virtual Result<nlohmann::json> history(const std::string& reference) const = 0;  // GET /images/x/history

  virtual Result<void> load(const ByteSource& archive,
                            const Progress& progress) = 0;  // docker-archive or OCI, maybe gzip/zstd
  virtual Result<std::string> import(const ByteSource& archive, const ImageImport& wanted) = 0;  // image id
  virtual Result<void> tag(const std::string& reference, const std::string& repository, const std::string& tag) = 0;
  // `in_use`: says which container uses an image id ("" if none); such an image is refused (Errc::conflict) unless
  // forced.
  virtual Result<RemovedImage> remove(const std::string& reference, bool force,
                                      const std::function<std::string(const std::string& image_id)>& in_use) = 0;
  // Removes these images of list() with all their names, in their order and in one write; a result for each.
  // Errc::conflict: it is in use, or its tags have changed since it was listed. The default, for fakes, calls remove().
  virtual std::vector<Result<RemovedImage>> remove_listed(
      std::span<const Image> images, const std::function<std::string(const std::string& image_id)>& in_use) {
    std::vector<Result<RemovedImage>> results;
    for (const Image& image : images) results.push_back(remove(image.id, true, in_use));
    return results;
  }
  virtual Result<std::string> pull(const PullRequest& request, const Progress& progress) = 0;  // image id
  // All that the registry has of a repository.
  virtual Result<std::vector<std::string>> tags(const PullRequest&) {
    return Refusal{Errc::unimplemented, "listing tags is not supported"};
  }
  // Its own bytes, layer by layer. Refused before anything is told: there is no such image, or no way to its archives.
  virtual Result<void> push(const PushRequest&, const Progress&) {
    return Refusal{Errc::unimplemented, "pushing images is not supported"};
  }
  // A docker-archive that is an OCI layout, too. `sink`: false when nobody reads any more.
  virtual Result<void> save(const std::vector<std::string>& /*references*/,
                            const std::function<bool(std::string_view)>& /*sink*/) {
    return Refusal{Errc::unimplemented, "saving images is not supported"};
  }
  // For another node, which has some of the layers: those with these chain ids are left out.
  virtual Result<void> send(const std::string& /*reference*/, const std::set<std::string>& /*layers_there*/,
                            const std::function<bool(std::string_view)>& /*sink*/) {
    return Refusal{Errc::unimplemented, "sending images is not supported"};
  }
  // Chain ids of the layers that another node need not send.
  virtual std::vector<std::string> layers_here() const { return {}; }
  // Loads an archive that another node's send() has written, and makes `reference` find its image `id`. Other images
  // and names in it are ignored. `reference` may be the id. failed_precondition: its digest is not proved.
  virtual Result<void> load_as(const std::string& /*reference*/, const std::string& /*id*/, const ByteSource&,
                               ImageSender) {
    return Refusal{Errc::unimplemented, "loading images of other nodes is not supported"};
  }
  virtual Result<std::string> derive(const DerivedImage&) {  // image id
    return Refusal{Errc::unimplemented, "creating images is not supported"};
  }
  // A container of a task that has run the image is removed. Failures are logged.
  virtual void note_task_use(const std::string& /*id*/, const std::string& /*service*/, WallTime) {}
  // What the leader says. It is stored, so that it also holds while no leader is in reach.
  virtual void set_retention(const PruneRules&) {}
  virtual std::map<std::string, KeptImage> kept(WallTime /*now*/) const { return {}; }  // by id
  // Notes which images are not `in_use` (ids), and returns those that have been unused for PruneRules::keep_ns. Never
  // one that is kept(), or that has a name that a user gave it here.
  virtual std::vector<Image> expired(const std::set<std::string>& /*in_use*/, WallTime /*now*/) { return {}; }
  virtual void note_use(const std::string& /*id*/) {}  // between two calls of expired()
  // For pulls and pushes that begin from now on.
  virtual void set_registries(RegistrySettings) {}
  // The daemon ends: all requests to registries fail, also those in progress.
  virtual void stop_transfers() {}
  virtual Result<Distribution> distribution(const PullRequest& request) = 0;
  // Tries credentials at a registry ("host:port", a URL, or Docker Hub's for ""). unauthenticated: they are wrong.
  virtual Result<void> login(const std::string& registry, const RegistryCredentials& credentials) = 0;

  // Unpacked layer directories, bottom first, for overlayfs. A missing layer is Errc::fault naming it.
  virtual Result<std::vector<std::string>> layers(const std::string& image_id) const = 0;
};

// "whoami" -> "docker.io/library/whoami:latest"; refuses what is not a reference with Docker's text.
Result<std::string> normalized_reference(const std::string& typed);
// The other way: "docker.io/library/whoami:latest" -> "whoami:latest".
std::string familiar_reference(const std::string& normalized);

}  // namespace skein
