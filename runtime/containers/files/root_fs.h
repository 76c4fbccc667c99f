// Root file systems: overlayfs over an image's layers, and walking inside a root without ever leaving it.
//
// Is: mount, unmount, open and make directories below a root as the container would see them. Is not: images.
// Layout: <dir>/upper, work, merged (the mount, in the host's mount namespace: it survives the daemon), lower/N (links
// to the layers: mount(2) takes one page of options, and short names keep 128 layers well inside it).
// Invariant: every path of a container is resolved with RESOLVE_IN_ROOT (openat2(2)), because an image may hold a
// symbolic link to anywhere.
// Threads: any at once, one container one thread. mount_root gives the calling thread its own working directory.
// Errors: Errc::fault with the kernel's reason.
#pragma once
#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "events/base/unique_fd.h"

namespace skein {

// `layers` bottom first, absolute.
Result<void> mount_root(const std::string& dir, const std::vector<std::string>& layers);
// Corrects links to layers that lie elsewhere than when the links were made: the data root was moved.
Result<void> link_layers(const std::string& dir, const std::vector<std::string>& layers);
// As it was mounted before, if it is not: a reboot takes mounts away.
Result<void> remount_root(const std::string& dir);
// Also when it is not mounted. Detached, so that a busy file cannot hold the removal up.
void unmount_root(const std::string& dir);

// For reading, over `dir`/merged in the calling thread's mount namespace: the layers alone, or with what the container
// has changed. REQUIRES a namespace of the thread's own.
Result<void> mount_layers(const std::string& dir, bool with_changes);

// Opens `path` (absolute inside) below `root`; an empty descriptor if it is not there.
UniqueFd open_in_root(const std::string& root, const std::string& path, int flags);
// A regular file of at most 1 MiB; whatever else has that name counts as not there: an image may put a device, a FIFO
// or an endless file in its place.
std::optional<std::string> read_in_root(const std::string& root, const std::string& path);
// The same with another limit. Refused: not_found; invalid if the file is larger.
Result<std::string> read_in_root(const std::string& root, const std::string& path, std::size_t bytes_max);
// Removes a file, or a link itself, if it is there.
void remove_in_root(const std::string& root, const std::string& path);
// The absolute path inside without a link in it, as far as it is there.
std::string resolve_in_root(const std::string& root, const std::string& path);
std::string link_at(int folder,
                    const std::string& name);  // a symbolic link's text; of "" the folder's own; empty: none
// Whether this open folder of an upper layer hides what lower layers have in it, without a whiteout for each entry.
bool is_opaque_folder(int folder);
// Leaves out "." and "..". False: `visit` has returned false, or the folder cannot be read, and errno says why.
bool visit_names(int folder, const std::function<bool(const std::string&)>& visit);
// mkdir -p; what is new belongs to uid:gid.
Result<void> make_dirs_in_root(const std::string& root, const std::string& path, uid_t uid, gid_t gid);

}  // namespace skein
