// Runs the tree of a template.
#include <algorithm>
#include <exception>
#include <utility>

#include "runtime/template/template_tree.h"

namespace skein::go_template {
namespace {

constexpr std::size_t kStepWork = 16;

Refusal failed_at(const std::string& where, const std::string& why) {
  return {Errc::invalid, "template: :1: executing \"\" at <" + where + ">: " + why};
}

std::size_t work_of(const Value& value) {
  std::size_t work = kStepWork + (value.is_string() ? value.get_ref<const std::string&>().size() : 0);
  if (!value.is_structured()) return work;
  for (auto each = value.begin(); each != value.end(); ++each)
    work += work_of(*each) + (value.is_object() ? each.key().size() : 0);
  return work;
}

class Run {
 public:
  Run(const Tree& tree, const Dialect& dialect, std::size_t& work_left)
      : tree_{tree}, dialect_{dialect}, work_left_{work_left} {}

  // With variables of its own.
  Result<void> whole(const std::vector<Node>& body, const Value& dot) {
    auto outer = std::exchange(variables_, {{"$", Value(Value::value_t::discarded)}});
    const Value* outer_top = std::exchange(top_, &dot);
    Result<void> done = nodes(body, dot);
    top_ = outer_top;
    variables_ = std::move(outer);
    return done;
  }
  std::string take() { return std::move(out_); }

 private:
  Result<void> spend(std::size_t work) {
    if (work > work_left_) return Refusal{Errc::exhausted, "template: too much output, or too many steps"};
    work_left_ -= work;
    return {};
  }

  Result<void> nodes(const std::vector<Node>& body, const Value& dot) {
    if (++depth_ > 2 * kNestingMax)
      return Refusal{Errc::invalid,
                     "template: exceeded maximum template depth (" + std::to_string(2 * kNestingMax) + ")"};
    const std::size_t known = variables_.size();
    for (auto each = body.begin(); each != body.end() && jump_ == Node::Kind::text; ++each)
      if (auto done = node(*each, dot); !done) return done;
    variables_.resize(known);
    --depth_;
    return {};
  }

  Result<void> node(const Node& node, const Value& dot) {
    if (auto spent = spend(kStepWork + node.text.size()); !spent) return spent;
    if (node.kind == Node::Kind::text) out_ += node.text;
    if (node.kind == Node::Kind::leave_loop || node.kind == Node::Kind::next_turn) jump_ = node.kind;
    if (node.pipeline.empty() && node.kind != Node::Kind::inclusion) return {};
    const auto value = pipeline(node.pipeline, dot);
    if (!value) return value.refusal();
    if (node.kind == Node::Kind::loop) return loop(node, *value, dot);
    if (node.kind == Node::Kind::inclusion) {
      const auto found = tree_.defined.find(node.text);
      if (found == tree_.defined.end()) return failed_at("template", "template \"" + node.text + "\" not defined");
      return whole(found->second, *value);
    }
    const std::size_t known = variables_.size();
    if (auto set = node.variables.empty() ? Result<void>{} : assign(node, 0, *value); !set) return set;
    if (node.kind == Node::Kind::value) {
      if (node.variables.empty()) out_ += text_of(*value);
      return {};
    }
    const bool holds = is_true(*value);
    Result<void> done =
        nodes(holds ? node.body : node.otherwise, holds && node.kind == Node::Kind::scope ? *value : dot);
    variables_.resize(known);
    return done;
  }

  Result<Value*> variable(const std::string& name) {
    if (auto spent = spend(variables_.size()); !spent) return spent.refusal();
    const auto is_it = [&](const auto& each) { return each.first == name; };
    const auto found = std::find_if(variables_.rbegin(), variables_.rend(), is_it);
    if (found == variables_.rend()) return syntax_error("undefined variable \"" + name + "\"");
    return &found->second;
  }

  Result<void> assign(const Node& node, std::size_t number, const Value& value) {
    if (node.declares) variables_.emplace_back(node.variables[number], nullptr);
    const auto place = variable(node.variables[number]);
    if (!place) return place.refusal();
    **place = value;
    return {};
  }

  Result<void> loop(const Node& node, const Value& over, const Value& dot) {
    if (!over.is_structured() && !over.is_number_integer() && !over.is_null())
      return failed_at("range", "range can't iterate over " + text_of(over));
    std::vector<std::string> keys;
    if (over.is_object())
      for (const auto& each : over.items()) keys.push_back(each.key());
    std::sort(keys.begin(), keys.end());
    const std::int64_t count = over.is_number() ? over.get<std::int64_t>() : static_cast<std::int64_t>(over.size());
    if (count <= 0) return nodes(node.otherwise, dot);
    for (std::size_t n = 0; n < static_cast<std::size_t>(count); ++n) {
      const Value key = keys.empty() ? Value(n) : Value(keys[n]);
      if (auto spent = spend(kStepWork + keys.size()); !spent) return spent;  // an object is searched from its start
      if (auto done = turn(node, key, over.is_number() ? key : keys.empty() ? over[n] : over[keys[n]]); !done)
        return done;
      if (std::exchange(jump_, Node::Kind::text) == Node::Kind::leave_loop) break;
    }
    return {};
  }

  Result<void> turn(const Node& node, const Value& key, const Value& element) {
    const std::size_t known = variables_.size();
    for (std::size_t n = 0; n < node.variables.size(); ++n)
      if (auto set = assign(node, n, n + 1 < node.variables.size() ? key : element); !set) return set;
    Result<void> done = nodes(node.body, element);
    variables_.resize(known);
    return done;
  }

  Result<Value> pipeline(const Pipeline& calls, const Value& dot) {
    Value last;
    for (std::size_t n = 0; n < calls.size(); ++n) {
      auto value = call(calls[n], dot, n == 0 ? nullptr : &last);
      if (!value) return value;
      last = std::move(*value);
    }
    return last;
  }

  Result<Value> call(const Call& call, const Value& dot, const Value* piped) {
    const auto* function = std::get_if<FunctionName>(&call.front().what);
    const bool is_and = function != nullptr && function->name == "and",
               is_or = function != nullptr && function->name == "or";
    Arguments arguments;
    for (std::size_t n = 1; n < call.size(); ++n) {
      auto value = operand(call[n], dot, {});
      if (!value || (is_and && !is_true(*value)) || (is_or && is_true(*value))) return value;
      arguments.push_back(std::move(*value));
    }
    if (piped != nullptr) arguments.push_back(*piped);
    return operand(call.front(), dot, arguments);
  }

  Result<Value> operand(const Operand& operand, const Value& dot, const Arguments& arguments) {
    Result<Value> value = evaluate(operand, dot, arguments);
    if (!value) return value;
    if (auto spent = spend(work_of(*value)); !spent) return spent.refusal();
    return value;
  }

  Result<Value> evaluate(const Operand& operand, const Value& dot, const Arguments& arguments) {
    if (const auto* function = std::get_if<FunctionName>(&operand.what)) return apply(function->name, arguments);
    if (const auto* literal = std::get_if<Value>(&operand.what)) return member(*literal, {}, arguments);
    if (const auto* inner = std::get_if<Pipeline>(&operand.what)) {
      const auto value = pipeline(*inner, dot);
      return value ? member(*value, operand.fields, arguments) : value;
    }
    const std::string& name = std::get<Variable>(operand.what).name;
    if (name.empty()) return member(dot, operand.fields, arguments);
    const auto value = variable(name);
    if (!value) return value.refusal();
    return member((*value)->is_discarded() ? *top_ : **value, operand.fields, arguments);
  }

  Result<Value> apply(const std::string& name, const Arguments& arguments) const {
    const auto own = dialect_.functions.find(name);
    try {
      Result<Value> value =
          (own != dialect_.functions.end() ? own->second : predefined_functions().at(name))(arguments);
      return value ? value : failed_at(name, "error calling " + name + ": " + value.refusal().text);
    } catch (const std::exception&) {  // too few arguments, or of the wrong type
      return failed_at(name, "wrong arguments for " + name);
    }
  }

  Result<Value> member(const Value& of, const std::vector<std::string>& fields, const Arguments& arguments) {
    const Value* at = &of;
    for (const std::string& name : fields) {
      if (at->is_null()) return Value(nullptr);
      if (auto spent = spend(at->size()); !spent) return spent.refusal();  // an object is searched from its start
      if (at->is_object() && at->contains(name)) {
        at = &(*at)[name];
        continue;
      }
      if (dialect_.missing && &name == &fields.back())
        if (std::optional<Value> given = dialect_.missing(*at, name, arguments)) return *std::move(given);
      return failed_at("." + name, "map has no entry for key \"" + name + "\"");
    }
    if (!arguments.empty())
      return failed_at(fields.empty() ? "." : "." + fields.back(), "can't give argument to non-function");
    return *at;
  }

  const Tree& tree_;
  const Dialect& dialect_;
  std::size_t& work_left_;
  const Value* top_ = nullptr;  // the value of "$" while variables_ has none for it: it is too large to copy
  int depth_ = 0;
  Node::Kind jump_ = Node::Kind::text;                    // leave_loop or next_turn, until its loop has seen it
  std::vector<std::pair<std::string, Value>> variables_;  // the innermost last
  std::string out_;
};

}  // namespace

Result<std::string> run(const Tree& tree, const Value& data, const Dialect& dialect) {
  std::size_t unlimited = SIZE_MAX;
  return run(tree, data, dialect, unlimited);
}

Result<std::string> run(const Tree& tree, const Value& data, const Dialect& dialect, std::size_t& work_left) {
  Run running{tree, dialect, work_left};
  if (auto done = running.whole(tree.nodes, data); !done) return done.refusal();
  return running.take();
}

}  // namespace skein::go_template
