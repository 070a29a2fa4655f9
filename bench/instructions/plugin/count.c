// A QEMU plugin that prints how many instructions a thread executes between main.startCounting and main.stopCounting.
// It omits Go's runtime, whose scheduler runs at unpredictable times, except for the program's calls to copy and clear memory.
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

// Debian does not ship qemu-plugin.h. These declarations are from version 1 of the plugin API, which QEMU 7.2 implements.
struct qemu_plugin_tb;
struct qemu_plugin_insn;
typedef void on_translation(uint64_t id, struct qemu_plugin_tb *block);
typedef void on_execution(unsigned cpu, void *data);
void qemu_plugin_register_vcpu_tb_trans_cb(uint64_t id, on_translation *callback);
void qemu_plugin_register_vcpu_tb_exec_cb(struct qemu_plugin_tb *block, on_execution *callback, int flags, void *data);
size_t qemu_plugin_tb_n_insns(const struct qemu_plugin_tb *block);
struct qemu_plugin_insn *qemu_plugin_tb_get_insn(const struct qemu_plugin_tb *block, size_t index);
const char *qemu_plugin_insn_symbol(const struct qemu_plugin_insn *instruction);
int qemu_plugin_version = 1;

static __thread uint64_t executed;
static __thread uint64_t earlier[2]; // the values of executed before the last two blocks
static __thread bool in_runtime, in_morestack;

static void count_block(unsigned cpu, void *length) {
  earlier[0] = earlier[1];
  earlier[1] = executed;
  if (!in_morestack) executed += (uintptr_t)length;
  in_runtime = in_morestack = false;
}

// Go preempts a goroutine by making a function's stack check fail. The function calls morestack, and then jumps back to the
// check. Those three blocks are not counted, so the count does not depend on timing.
static void enter_morestack(unsigned cpu, void *length) {
  if (in_runtime) return;
  executed = earlier[0];
  in_runtime = in_morestack = true;
}

static void count_unless_in_runtime(unsigned cpu, void *length) {
  if (!in_runtime) executed += (uintptr_t)length;
}

static void enter_runtime(unsigned cpu, void *length) { in_runtime = true; }
static void reset_count(unsigned cpu, void *length) { executed = 0; }
static void print_count(unsigned cpu, void *length) { dprintf(1, "%ju\n", (uintmax_t)executed); }

static bool has_prefix(const char *text, const char *prefix) { return strncmp(text, prefix, strlen(prefix)) == 0; }

// callback_for returns the function that runs before each block of a Go function.
static on_execution *callback_for(const char *function) {
  if (function == NULL || strchr(function, '.') == NULL) return enter_runtime; // the vDSO, and assembly without a package
  if (strcmp(function, "main.startCounting") == 0) return reset_count;
  if (strcmp(function, "main.stopCounting") == 0) return print_count;
  if (has_prefix(function, "runtime.morestack")) return enter_morestack;
  if (has_prefix(function, "runtime.mem") || has_prefix(function, "runtime.duff")) return count_unless_in_runtime;
  if (has_prefix(function, "runtime.") || has_prefix(function, "internal/")) return enter_runtime;
  return count_block;
}

// instrument_block is called when QEMU translates a block, which is a run of instructions without a branch.
static void instrument_block(uint64_t id, struct qemu_plugin_tb *block) {
  const char *function = qemu_plugin_insn_symbol(qemu_plugin_tb_get_insn(block, 0));
  qemu_plugin_register_vcpu_tb_exec_cb(block, callback_for(function), 0, (void *)qemu_plugin_tb_n_insns(block));
}

int qemu_plugin_install(uint64_t id, const void *info, int argc, char **argv) {
  qemu_plugin_register_vcpu_tb_trans_cb(id, instrument_block);
  return 0;
}
