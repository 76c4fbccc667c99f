// BuildPlan: the stages of a Dockerfile, and which of them a build needs. Pure.
//
// Evaluates the ARGs before the first FROM and each FROM. Refuses what is not supported in the stages that are needed,
// as far as that does not depend on variables, so that such a build fails before its first step.
// Errors: Errc::invalid, with the line.
#pragma once
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "events/base/result.h"
#include "runtime/build/build_words.h"
#include "runtime/build/dockerfile.h"

namespace skein::build {

struct PlannedStage {
  std::span<const Instruction> steps;       // the first is FROM
  std::string name{};                       // in lower case; empty: none
  std::string base{};                       // an image or "scratch", unless there is a `parent`
  std::string platform{};                   // of FROM --platform; empty: that of the build
  std::optional<std::size_t> parent{};      // the stage that it continues
  std::vector<std::size_t> needs{};         // stages, including the parent
  std::vector<std::string> other_images{};  // that it copies or mounts from
  bool is_needed = false;
};

struct PlanRequest {
  std::string target;    // name or number of a stage; empty: the last one
  std::string platform;  // empty: this machine's
  const Variables& arguments;
};

// Refers to the Dockerfile's instructions.
struct BuildPlan {
  std::span<const Instruction> preamble;  // the ARGs before the first FROM
  Variables globals;                      // their values, and the predefined ones such as TARGETARCH
  std::vector<PlannedStage> stages;
  std::multimap<std::string, std::size_t> named;
  std::size_t target = 0;

  // The stage that `from` means in stage `user`; none: it is an image. Refused: it is not before that stage.
  Result<std::optional<std::size_t>> stage_named(const std::string& from, std::size_t user) const;
  // Adds the stages and images that the instruction reads to those of stage `user`, and checks its flags.
  Result<void> add_needs(const Instruction& one, std::size_t user);
  // Sets `is_needed` for the stage and for all that it needs.
  Result<void> require(std::size_t stage);
};

Result<BuildPlan> plan_build(const Dockerfile& file, const PlanRequest& request, WordExpander& words);

// The values that one ARG sets: the given ones, the defaults, or those in `outer`. Each is also put into `visible`.
Result<Variables> declared_arguments(const Instruction& one, const Variables& given, const Variables& outer,
                                     Variables& visible, WordExpander& words);

}  // namespace skein::build
