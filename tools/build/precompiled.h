// The headers of others, and the generated ones, that nearly every source needs (precompiled.cmake).
// Ours stay out, so that a change of one recompiles only its users.
#pragma once
#include <spdlog/spdlog.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <deque>
#include <expected>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <sstream>
#include <variant>

#include "events/base/format.h"
#include "events/proto/wire.pb.h"
