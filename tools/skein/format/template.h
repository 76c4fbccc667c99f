// Template: what people write behind --format: Go's text/template (runtime/template) with the functions of docker's
// commands: json, join, split, upper, lower, title, truncate; and {{.Label "key"}} over a list's labels.
//
// Data is JSON; a field that is not there is refused, as docker does. Pure. Errors: invalid, in Go's words.
#pragma once
#include <memory>
#include <string>

#include "runtime/api/json/json_out.h"

namespace skein::go_template {
struct Tree;
}  // namespace skein::go_template

namespace skein::cli {

class Template {
 public:
  static Result<Template> parse(const std::string& text);
  Result<std::string> run(const Json& data) const;

 private:
  std::shared_ptr<const go_template::Tree> tree_;
};

// As Go prints a value: text bare, [a b], map[k:v].
std::string go_text(const Json& value);

}  // namespace skein::cli
