// Follows the CNAME records of a challenge's name, by which a zone delegates its proofs to another one.
#pragma once
#include <string>

namespace skein::acme {

// `name` and the result end with a dot. Returns `name` if it has no such record, if only a wildcard gives it one, or if
// the node's resolvers do not answer. Blocks.
std::string delegated_name(const std::string& name);

}  // namespace skein::acme
