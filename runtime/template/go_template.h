// Go's text/template over JSON values, for templates in services and for `--format`.
//
// Is: text, fields, variables, pipes, if, range, with, break, continue, define, template, block, comments, trimming
// dashes, and Go's predefined functions except `call`. Is not: methods, complex numbers; printf has the verbs v, s, d,
// q, t, f, x and X. Pure. Errors: invalid, mostly in Go's words.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::go_template {

using Value = nlohmann::ordered_json;
using Arguments = std::vector<Value>;
// May throw what Value and Arguments throw: that counts as wrong arguments.
using Function = std::function<Result<Value>(const Arguments&)>;
using Functions = std::map<std::string, Function>;

inline constexpr int kNestingMax = 100;
inline constexpr std::size_t kResultBytesMax = std::size_t{16} << 20;  // of one call of a function

// What one kind of template has in addition to the language.
struct Dialect {
  Functions functions;  // also in place of predefined ones
  // The value of a field that `of` does not have; nullopt, or no function: it is refused.
  std::function<std::optional<Value>(const Value& of, const std::string& name, const Arguments&)> missing = {};
};

struct Tree;

Result<std::shared_ptr<const Tree>> parse(const std::string& text, const Dialect& dialect);
// REQUIRES a dialect with the functions that `tree` was parsed with.
Result<std::string> run(const Tree& tree, const Value& data, const Dialect& dialect);
// The same, but the run may produce and copy only about `work_left` bytes, and subtracts what it has used. Each step
// counts as some bytes. Refused with Errc::exhausted if that is too little.
Result<std::string> run(const Tree& tree, const Value& data, const Dialect& dialect, std::size_t& work_left);

const Functions& predefined_functions();
std::string text_of(const Value& value);  // as Go prints it: text bare, [a b], map[k:v]
bool is_true(const Value& value);         // neither empty nor zero

}  // namespace skein::go_template
