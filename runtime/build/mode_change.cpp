#include "runtime/build/mode_change.h"

#include <sys/stat.h>

#include <array>
#include <sstream>
#include <string_view>

#include "events/base/text.h"

namespace skein::build {
namespace {

constexpr mode_t kAllModeBits = 07777;
constexpr std::string_view kClassLetters = "ugoa", kRightLetters = "rwxst";
constexpr std::array<mode_t, 4> kClassBits{04700, 02070, 00007, kAllModeBits};
constexpr std::array<mode_t, 5> kRightBits{0444, 0222, 0111, 06000, 01000};

}  // namespace

bool ModeChange::add_clause(const std::string& clause) {
  const std::size_t sign = clause.find_first_not_of(kClassLetters);
  if (sign == std::string::npos || clause.find_first_of("+-=") != sign) return false;
  mode_t whom = sign == 0 ? kAllModeBits : 0;
  for (const char c : clause.substr(0, sign)) whom |= kClassBits.at(kClassLetters.find(c));
  for (const char c : clause.substr(sign)) {
    if (c == '+' || c == '-' || c == '=')
      actions_.push_back({whom, c});
    else if (const std::size_t right = kRightLetters.find(c); right != std::string_view::npos)
      actions_.back().bits |= kRightBits.at(right);
    else if (c == 'X' || c == 'u' || c == 'g' || c == 'o')
      actions_.back().depends_on += c;
    else
      return false;
    if (c == 't' && whom != S_IRWXO) actions_.back().whom |= S_ISVTX;
  }
  return true;
}

Result<ModeChange> ModeChange::parse(const std::string& text) {
  ModeChange change;
  if (text.empty()) return change;
  if (text.size() > kModeBytesMax)
    return invalid("the chmod parameter is too long: the limit is " + std::to_string(kModeBytesMax) + " bytes");
  if (const mode_t octal = parse_number<mode_t>(text, 8).value_or(~mode_t{0}); octal <= kAllModeBits) {
    change.actions_.push_back({kAllModeBits, '=', octal});
    change.folder_mode_ = octal & 0755U;
    return change;
  }
  std::istringstream clauses{text};
  for (std::string clause; std::getline(clauses, clause, ',');)
    if (!change.add_clause(clause))
      return invalid("invalid chmod parameter: '" + text + "'. it should be between 0 and 07777, or like u=rwX,go=rX");
  return change;
}

mode_t ModeChange::apply(mode_t mode) const {
  const bool is_executable = S_ISDIR(mode) || (mode & 0111U) != 0;
  mode &= kAllModeBits;
  for (const Action& action : actions_) {
    mode_t bits = action.bits;
    for (const char c : action.depends_on) {
      const unsigned shift = c == 'u' ? 6 : c == 'g' ? 3 : 0;
      bits |= (c == 'X' ? static_cast<mode_t>(is_executable) : (mode >> shift) & 7U) * 0111U;
    }
    bits &= action.whom;
    if (action.sign == '=') mode &= ~action.whom;
    mode = action.sign == '-' ? mode & ~bits : mode | bits;
  }
  return mode;
}

}  // namespace skein::build
