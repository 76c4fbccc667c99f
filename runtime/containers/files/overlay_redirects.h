// Whether a writable layer holds its changes by itself.
//
// With overlayfs's `metacopy` or `redirect_dir`, a changed mode or a renamed folder is only a reference to a lower
// layer. A commit would then store files of zeros and empty folders. Some kernels have these features on by default.
#pragma once
#include <string>

namespace skein {

// Mount options without such references. With `index`, a moved data root could not be mounted.
inline constexpr char kPlainOverlay[] = "index=off,metacopy=off,redirect_dir=off";

// Whether overlayfs has one of the two features on by default. True if its module is not loaded yet.
bool are_redirects_default();
// Reads all of the folder. Such a layer comes from an earlier release, and needs the features to be mounted.
bool has_redirects(const std::string& upper);

}  // namespace skein
