// A stage of a Dockerfile during the build: the image so far, and the configuration of the next one.
#pragma once
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "runtime/build/build_words.h"
#include "runtime/build/image_builder.h"

namespace skein::build {

inline constexpr const char* kNoRun = "#(nop) ";  // marks steps that run no command

struct ImageBuilder::Stage {
  std::string name;
  std::string image;  // id of the last image; empty: none yet
  nlohmann::json config = nlohmann::json::object();
  Variables arguments;  // ARGs of this stage that have a value
  bool has_command = false;
  std::size_t history_bytes = 0;  // of the steps of this stage

  std::vector<std::string> shell() const {
    return config.contains("Shell") && config["Shell"].is_array() ? config["Shell"].get<std::vector<std::string>>()
                                                                  : std::vector<std::string>{"/bin/sh", "-c"};
  }
  std::vector<std::string> env() const {
    return config.contains("Env") && config["Env"].is_array() ? config["Env"].get<std::vector<std::string>>()
                                                              : std::vector<std::string>{};
  }
};

}  // namespace skein::build
