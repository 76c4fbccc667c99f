#include "runtime/input/pattern.h"

#include <re2/re2.h>

#include <cstring>

namespace skein {
namespace {

Refusal pattern_too_large(const char* what, std::size_t limit, const char* unit) {
  return invalid(std::string{"regular expression too large: "} + what + " at most " + std::to_string(limit) + unit);
}

}  // namespace

Result<Pattern> Pattern::compile(std::string_view text) {
  PatternBudget budget;
  return compile(text, budget);
}

Result<Pattern> Pattern::compile(std::string_view text, PatternBudget& budget) {
  auto pattern = compile_or_nothing(text, budget);
  if (pattern && pattern->expression_ && !pattern->expression_->ok())
    return invalid("error parsing regexp: " + pattern->expression_->error());
  return pattern;
}

Result<Pattern> Pattern::compile_or_nothing(std::string_view text, PatternBudget& budget) {
  if (text.size() > kPatternBytesMax) return pattern_too_large("it may have", kPatternBytesMax, " bytes");
  Pattern pattern;
  if (text.find_first_of("\\.+*?()|[]{}^$") == std::string_view::npos) {
    pattern.literal_ = text;
    return pattern;
  }
  budget.bytes += text.size();
  if (budget.bytes > kPatternsBytesMax)
    return pattern_too_large("those of one request may have", kPatternsBytesMax, " bytes");
  RE2::Options options{RE2::Quiet};
  options.set_max_mem(kPatternMemoryMax);
  options.set_never_capture(true);
  pattern.expression_ = std::make_shared<const RE2>(re2::StringPiece{text.data(), text.size()}, options);
  if (pattern.expression_->error_code() == RE2::ErrorPatternTooLarge)
    return pattern_too_large("its compiled form may take", kPatternMemoryMax, " bytes");
  if (pattern.expression_->ok()) budget.steps += static_cast<std::size_t>(pattern.expression_->ProgramSize());
  if (budget.steps > kPatternsStepsMax)
    return pattern_too_large("those of one request may compile to", kPatternsStepsMax, " instructions");
  return pattern;
}

bool Pattern::found_in(std::string_view text) const {
  if (expression_) return RE2::PartialMatch(re2::StringPiece{text.data(), text.size()}, *expression_);
  if (literal_.empty() || text.empty()) return literal_.empty();
  return memmem(text.data(), text.size(), literal_.data(), literal_.size()) != nullptr;
}

}  // namespace skein
