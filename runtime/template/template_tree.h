// The tokens and the parsed form of a template. Private to runtime/template.
#pragma once
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "runtime/template/go_template.h"

namespace skein::go_template {

struct Token {
  // open and close: the braces of an action. sign: one of | ( , = := and ), which may have fields attached.
  enum class Kind : unsigned char { text, open, close, string, word, sign };
  Kind kind = Kind::text;
  std::string text;  // of a string: without quotes and escapes
};
// Without comments, and with the trimming dashes carried out. Every `open` has its `close`.
Result<std::vector<Token>> tokens_of(const std::string& text);
Refusal syntax_error(const std::string& why);

struct Operand;
using Call = std::vector<Operand>;   // a function or a value, and its arguments
using Pipeline = std::vector<Call>;  // each gets the one before as its last argument

struct Variable {
  std::string name;  // empty: the dot
};
struct FunctionName {
  std::string name;
};
struct Operand {
  std::variant<Value, Variable, FunctionName, Pipeline> what;
  std::vector<std::string> fields{};
};

struct Node {
  enum class Kind : unsigned char { text, value, condition, loop, scope, inclusion, leave_loop, next_turn };
  Kind kind = Kind::text;
  std::string text;                    // of an inclusion: the template's name
  std::vector<std::string> variables;  // "$i", "$v"
  bool declares = true;                // :=, not =
  Pipeline pipeline;
  std::vector<Node> body, otherwise;
};

struct Tree {
  std::vector<Node> nodes;
  std::map<std::string, std::vector<Node>> defined;
};

}  // namespace skein::go_template
