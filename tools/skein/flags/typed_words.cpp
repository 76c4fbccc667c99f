#include "tools/skein/flags/typed_words.h"

#include <CLI/CLI.hpp>

namespace skein::cli {
namespace {

class WordsForParser {
 public:
  WordsForParser(const CLI::App& app, const std::vector<std::string>& typed) : command_{&app}, typed_{typed} {}

  Result<std::vector<std::string>> run() {
    for (bool is_ours = true; is_ours && next_ < typed_.size();) {
      const std::string& word = typed_[next_++];
      out_.push_back(word);
      if (word == "--") {
        end_flags();
        break;
      }
      if (word.starts_with("--")) {
        if (const Result<void> read = read_long_flag(word); !read) return read.refusal();
      } else if (word.starts_with('-') && word.size() > 1) {
        read_short_flags(word);
      } else {
        is_ours = enter_command(word) || !command_->get_prefix_command();
      }
    }
    while (next_ < typed_.size()) pass_on();
    return std::move(out_);
  }

 private:
  static bool takes_value(const CLI::Option* option) {
    return option != nullptr && option->get_items_expected_min() > 0;
  }

  const CLI::Option* find_flag(const std::string& name) const {
    for (const CLI::App* command = command_; command != nullptr; command = command->get_parent()) {
      if (const CLI::Option* option = command->get_option_no_throw(name)) return option;
      if (!command->get_fallthrough()) break;
    }
    return nullptr;
  }

  void pass_on() {
    if (next_ < typed_.size()) out_.push_back(typed_[next_++]);
  }

  Result<void> read_long_flag(const std::string& word) {
    const std::string name = word.substr(0, word.find('='));
    const CLI::Option* option = find_flag(name);
    if (word == name && takes_value(option)) pass_on();
    if (option == nullptr || word != name + "=") return {};
    if (!takes_value(option)) return invalid("invalid argument \"\" for " + name + ": give true or false");
    out_.back() = name;
    out_.emplace_back();
    return {};
  }

  // The first one that takes a value gets the rest of the word, or the next word. A switch can have one after "=".
  void read_short_flags(const std::string& word) {
    std::size_t at = 1;
    while (at < word.size() && !takes_value(find_flag({'-', word[at]})) && word[at + 1] != '=') ++at;
    if (at + 1 == word.size()) pass_on();
    if (at + 2 >= word.size() || word[at + 1] != '=') return;
    const CLI::Option* option = find_flag({'-', word[at]});
    if (option == nullptr || option->get_lnames().empty()) return;
    out_.pop_back();
    if (at > 1) out_.push_back(word.substr(0, at));
    out_.push_back("--" + option->get_lnames().front() + word.substr(at + 1));
  }

  // Drops "--" in a prefix command: CLI11 would give the rest to its parent. The first argument ends the flags anyway.
  void end_flags() {
    if (command_->get_prefix_command() && next_ < typed_.size() && !typed_[next_].starts_with('-')) out_.pop_back();
  }

  bool enter_command(const std::string& word) {
    const auto named = command_->get_subcommands([&](const CLI::App* each) { return each->check_name(word); });
    if (!named.empty()) command_ = named.front();
    return !named.empty();
  }

  const CLI::App* command_;
  const std::vector<std::string>& typed_;
  std::size_t next_ = 0;
  std::vector<std::string> out_;
};

}  // namespace

Result<std::vector<std::string>> words_for_parser(const CLI::App& app, const std::vector<std::string>& typed) {
  return WordsForParser{app, typed}.run();
}

void check_numbers_of(CLI::Option& option) {
  const std::string type = option.get_type_name();
  const bool is_natural = type.starts_with("UINT");
  if (option.get_items_expected_min() == 0 || !(is_natural || type.starts_with("INT") || type.starts_with("FLOAT")))
    return;
  option.check([is_natural](const std::string& value) -> std::string {
    if (is_natural && value.starts_with('-')) return "must not be negative";
    return value.empty() ? "needs a number" : "";
  });
}

std::string check_not_empty(const std::string& value) { return value.empty() ? "must not be empty" : ""; }

}  // namespace skein::cli
