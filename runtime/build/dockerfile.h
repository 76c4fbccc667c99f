// Dockerfile: parses its instructions as Docker's classic builder does. Pure.
//
// Handles directives (escape), comments, continued lines, flags, and the text of instructions. Does not handle their
// meaning (image_builder.h) or variables (build_words.h). Source: moby builder/dockerfile and buildkit
// frontend/dockerfile/parser; Docker's Dockerfile reference.
// Errors: Errc::invalid "dockerfile parse error line 3: ...".
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein::build {

inline constexpr std::size_t kDockerfileBytesMax = std::size_t{4} << 20;
inline constexpr std::size_t kInstructionsMax = 10'000;

struct Instruction {
  std::string keyword;             // "RUN", in capitals
  std::vector<std::string> flags;  // "--from=base"
  std::string arguments;           // the rest, with continued lines joined
  std::string text;                // the whole instruction, for output
  int line = 0;
  std::string flag(const std::string& name) const;  // its value; empty: the flag is missing
};

struct Dockerfile {
  char escape = '\\';
  std::vector<Instruction> instructions;
};

Result<Dockerfile> parse_dockerfile(const std::string& text);
// Parses one instruction from elsewhere: a trigger of ONBUILD, or a label of `docker build --label`.
Result<Instruction> parse_instruction(const std::string& text, int line);

}  // namespace skein::build
