// From the tokens of a template to its tree.
#include <cctype>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "runtime/template/template_tree.h"

namespace skein::go_template {
namespace {

// Of ".A.B", "$x.A.B" or ").A.B".
std::vector<std::string> fields_of(const std::string& word) {
  std::vector<std::string> fields;
  for (std::size_t at = word.find('.'); at != std::string::npos && at + 1 < word.size();) {
    const std::size_t next = word.find('.', at + 1);
    fields.push_back(word.substr(at + 1, next - at - 1));
    at = next;
  }
  return fields;
}

Result<Operand> number_of(const std::string& word) {
  char* end = nullptr;
  if (const std::int64_t whole = std::strtoll(word.c_str(), &end, 0); *end == '\0') return Operand{Value(whole)};
  if (const double real = std::strtod(word.c_str(), &end); *end == '\0') return Operand{Value(real)};
  return syntax_error("bad number syntax: \"" + word + "\"");
}

// Within an action there is always a next token, because the action has a `close`.
class Parser {
 public:
  Parser(const std::vector<Token>& tokens, const Dialect& dialect) : tokens_{tokens}, dialect_{dialect} {}

  Result<Tree> run() {
    if (auto parsed = list(tree_.nodes, 0); !parsed) return parsed.refusal();
    if (at_ < tokens_.size()) return syntax_error("unexpected {{" + tokens_[at_].text + "}}");
    return std::move(tree_);
  }

 private:
  bool is(std::string_view word, std::size_t ahead = 0) const {
    if (at_ + ahead >= tokens_.size()) return false;
    const Token& token = tokens_[at_ + ahead];
    return token.kind != Token::Kind::text && token.kind != Token::Kind::string && token.text == word;
  }
  bool skip(std::string_view word) { return is(word) && ++at_ > 0; }
  Result<void> expect(std::string_view word) {
    if (skip(word)) return {};
    return syntax_error(at_ == tokens_.size() ? "unexpected EOF" : "unexpected \"" + tokens_[at_].text + "\"");
  }
  Result<void> end() {
    const Result<void> found = expect("end");
    return found ? expect("}}") : found;
  }
  static Refusal too_deep() { return syntax_error("nested more than " + std::to_string(kNestingMax) + " deep"); }

  // Stops at the end of the text, or before the word `end` or `else`.
  Result<void> list(std::vector<Node>& out, int depth) {
    while (at_ < tokens_.size()) {
      if (!skip("{{")) {
        out.emplace_back().text = tokens_[at_++].text;
        continue;
      }
      if (is("end") || is("else")) break;
      if (auto parsed = action(out.emplace_back(), depth); !parsed) return parsed;
    }
    return {};
  }

  Result<void> action(Node& node, int depth) {
    if (depth > kNestingMax) return too_deep();
    if (is("define") || is("block") || is("template")) return named(node, depth);
    if (is("break") || is("continue")) {
      if (loops_ == 0) return syntax_error("{{" + tokens_[at_].text + "}} outside {{range}}");
      node.kind = tokens_[at_++].text == "break" ? Node::Kind::leave_loop : Node::Kind::next_turn;
      return expect("}}");
    }
    node.kind = skip("if")      ? Node::Kind::condition
                : skip("range") ? Node::Kind::loop
                : skip("with")  ? Node::Kind::scope
                                : Node::Kind::value;
    variables(node);
    if (auto parsed = pipeline(node.pipeline, depth); !parsed) return parsed;
    if (auto closed = expect("}}"); !closed || node.kind == Node::Kind::value) return closed;
    return branches(node, depth);
  }

  void variables(Node& node) {
    const auto is_variable = [this](std::size_t ahead) {
      return tokens_[at_ + ahead].kind == Token::Kind::word && tokens_[at_ + ahead].text.starts_with('$');
    };
    if (!is_variable(0)) return;
    const std::size_t sign = node.kind == Node::Kind::loop && is(",", 1) && is_variable(2) ? 3 : 1;
    if (!is(":=", sign) && !is("=", sign)) return;
    for (std::size_t ahead = 0; ahead < sign; ahead += 2) node.variables.push_back(tokens_[at_ + ahead].text);
    node.declares = is(":=", sign);
    at_ += sign + 1;
  }

  Result<void> branches(Node& node, int depth) {
    const int loop = node.kind == Node::Kind::loop ? 1 : 0;
    loops_ += loop;
    if (auto parsed = list(node.body, depth + 1); !parsed) return parsed;
    loops_ -= loop;
    if (!skip("else")) return end();
    if (is("if") || is("with")) return action(node.otherwise.emplace_back(), depth + 1);  // shares our `end`
    if (auto closed = expect("}}"); !closed) return closed;
    if (auto parsed = list(node.otherwise, depth + 1); !parsed) return parsed;
    return end();
  }

  // A `define` leaves `node` an empty text; a `block` is a `define` and a `template`.
  Result<void> named(Node& node, int depth) {
    const bool defines = !is("template"), includes = !is("define");
    if (tokens_[++at_].kind != Token::Kind::string) return syntax_error("missing name of a template");
    const std::string& name = tokens_[at_++].text;
    if (includes) {
      node.kind = Node::Kind::inclusion;
      node.text = name;
      if (auto parsed = is("}}") ? Result<void>{} : pipeline(node.pipeline, depth); !parsed) return parsed;
    }
    if (auto closed = expect("}}"); !closed || !defines) return closed;
    std::vector<Node> body;
    const int loops = std::exchange(loops_, 0);
    if (auto parsed = list(body, depth + 1); !parsed) return parsed;
    loops_ = loops;
    tree_.defined[name] = std::move(body);
    return end();
  }

  bool is_right_paren() const { return tokens_[at_].kind == Token::Kind::sign && tokens_[at_].text[0] == ')'; }

  Result<void> pipeline(Pipeline& out, int depth) {
    if (depth > kNestingMax) return too_deep();
    do {
      Call& call = out.emplace_back();
      while (!is("}}") && !is("|") && !is_right_paren()) {
        auto parsed = operand(depth);
        if (!parsed) return parsed.refusal();
        call.push_back(std::move(*parsed));
      }
      if (call.empty()) return syntax_error("missing value for command");
    } while (skip("|"));
    return {};
  }

  Result<Operand> operand(int depth) {
    if (skip("(")) {
      Pipeline inner;
      if (auto parsed = pipeline(inner, depth + 1); !parsed) return parsed.refusal();
      if (!is_right_paren()) return syntax_error("unclosed left paren");
      return Operand{std::move(inner), fields_of(tokens_[at_++].text)};
    }
    const auto& [kind, word] = tokens_[at_++];
    if (kind == Token::Kind::string) return Operand{Value(word)};
    if (kind != Token::Kind::word) return syntax_error("unexpected \"" + word + "\" in operand");
    if (word[0] == '.' || word[0] == '$') return Operand{Variable{word.substr(0, word.find('.'))}, fields_of(word)};
    if (word == "true" || word == "false") return Operand{Value(word == "true")};
    if (word == "nil") return Operand{Value(nullptr)};
    if (std::isdigit(static_cast<unsigned char>(word[0])) != 0 || word[0] == '-' || word[0] == '+')
      return number_of(word);
    if (!dialect_.functions.contains(word) && !predefined_functions().contains(word))
      return syntax_error("function \"" + word + "\" not defined");
    return Operand{FunctionName{word}};
  }

  const std::vector<Token>& tokens_;
  const Dialect& dialect_;
  std::size_t at_ = 0;
  int loops_ = 0;  // around this place
  Tree tree_;
};

}  // namespace

Result<std::shared_ptr<const Tree>> parse(const std::string& text, const Dialect& dialect) {
  const auto tokens = tokens_of(text);
  if (!tokens) return tokens.refusal();
  auto tree = Parser{*tokens, dialect}.run();
  if (!tree) return tree.refusal();
  return std::make_shared<const Tree>(std::move(*tree));
}

}  // namespace skein::go_template
