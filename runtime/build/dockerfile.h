// Dockerfile: parses its instructions. Pure.
//
// Handles directives, comments, continued lines, flags, here-documents and the text of instructions. Does not handle
// their meaning (image_builder.h) or variables (build_words.h). Source: buildkit frontend/dockerfile/parser; Docker's
// Dockerfile reference.
// Errors: Errc::invalid "dockerfile parse error line 3: ...".
#pragma once
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::size_t kDockerfileBytesMax = std::size_t{4} << 20;
inline constexpr std::size_t kInstructionsMax = 10'000;

struct HereDocument {
  std::string word;         // as typed in the instruction: "<<-'EOF'"
  std::string name;         // "EOF"
  std::string content;      // its lines end with LF, also in a file from Windows; without leading tabs after "<<-"
  bool is_literal = false;  // the name is quoted: variables are not replaced
};

struct Instruction {
  std::string keyword;  // "RUN", in capitals
  // Known to this instruction, without dashes and quotes: {"from", "base"}. A switch has "true" or "false".
  std::vector<std::pair<std::string, std::string>> flags;
  std::string arguments;  // the rest, with continued lines joined
  std::string text;       // the whole instruction without its here-documents, for output
  int line = 0;
  std::vector<HereDocument> documents{};
  std::string document_lines{};  // the here-documents as typed, with their last lines; a line end precedes each line

  std::string flag(const std::string& name) const;  // its value; empty: the flag is missing
  std::vector<std::string> all_flags(const std::string& name) const;
};

struct Dockerfile {
  char escape = '\\';
  std::vector<Instruction> instructions;
};

Result<Dockerfile> parse_dockerfile(const std::string& text);
// Parses a trigger of ONBUILD, which its here-documents follow.
Result<Instruction> parse_instruction(const std::string& text, int line);
// Splits the arguments of an instruction as split_words() does, but "<< EOF" is one word.
std::vector<std::string> argument_words(const std::string& arguments, char escape);

}  // namespace skein::build
