// tag: with one word it names a moment of the cluster (events/domain/tags.h); with two it is docker's command for
// images.
#pragma once
#include <string>

#include "tools/skein/session.h"

namespace skein::cli {

using TagImage = int (*)(Session&, const std::string& source, const std::string& target);
void add_tag_commands(CLI::App& app, Session& session, TagImage tag_image);

}  // namespace skein::cli
