#!/usr/bin/env bash
# ptx.sh [MODULE…]: compiles the given modules, or all of them, to ptx/MODULE.VARIANT.ptx.
# NVCC names the compiler. PTXAS names the assembler that checks for spills, such as that of a newer driver's CUDA release.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")"
nvcc=${NVCC:-$(command -v nvcc || echo /usr/local/cuda/bin/nvcc)}
[ -x "$nvcc" ] || {
  echo "make kernels needs nvcc of CUDA 12.1 to 12.9" >&2
  exit 1
}
ptxas=${PTXAS:-$(dirname "$nvcc")/ptxas}
ptxas_help=$("$ptxas" --help) # lists the supported GPUs; CUDA 13 lacks sm_70
wanted=" $* "
release=$("$nvcc" --version | sed -n 's/.*release \(.*\)/\1/p')
made=$(mktemp -d)
trap 'rm -rf "$made"' EXIT

# assemble NAME GPU [FLAG] compiles the PTX as a driver would, and fails if a kernel spills registers or uses a stack.
assemble() {
  "$ptxas" "${@:3}" -v "-arch=sm_$2" -o /dev/null "$made/$1.ptx" 2> "$made/report" || {
    cat "$made/report" >&2
    return 1
  }
  awk -v what="$1 on sm_$2${3:+ with $3}" '
    /Function properties for/ { kernel = $NF }
    /Compiling entry function/ { kernels++ }
    /bytes stack frame/ && $1 + $5 + $9 > 0 { print what ", " kernel ":" $0; bad++ }
    /Used [0-9]+ registers/ && $5 > most { most = $5 }
    END { print what ": " kernels " kernels, " bad + 0 " with spills or a stack, up to " most " registers"; exit bad || !kernels }
  ' "$made/report"
}

# compile NAME SOURCE ARCH VERSION [FLAG…] writes ptx/NAME.ptx. Older drivers reject the PTX version that nvcc declares,
# so the function replaces it with VERSION. ptxas then checks that the code uses no newer feature.
compile() {
  local name=$1 source=$2 arch=$3 version=$4
  [[ $wanted == "  " || $wanted == *" ${name%%.*} "* ]] || return 0
  local flags=(-std=c++20 -O3 -fmad=false -I src/gpu "-arch=compute_$arch" "${@:5}") files
  "$nvcc" ${NVCC_FLAGS:-} "${flags[@]}" -ptx -MMD -MF "$made/includes" -o "$made/raw.ptx" "$source"
  files=$(grep -oE '[^ ]+\.cuh?\b' "$made/includes" | xargs realpath --relative-to=. | sort -u | xargs)
  {
    echo "// sources: $(cat $files | sha256sum | cut -d' ' -f1) $files"
    echo "// nvcc $release ${flags[*]}"
    grep -vE '^\s*//|^$' "$made/raw.ptx" | sed "s/^\.version .*/.version $version/"
  } > "$made/$name.ptx"
  for gpu in 70 75 80 89 90; do
    if [[ $gpu -ge $arch && $ptxas_help == *"'sm_$gpu'"* ]]; then
      # Workers compile with the driver's linker, which needs relocatable code (-c). Without a cache, they load the PTX
      # as a whole program. See loadModule in driver_module.go.
      assemble "$name" $gpu -c
      assemble "$name" $gpu
    fi
  done
  mv "$made/$name.ptx" ptx/
}

compile dkt.sm_70 src/cohort.cu 70 7.8
compile dkt.sm_80 src/cohort.cu 80 7.8
compile dkt.sm_90 src/cohort.cu 90 7.8
compile dkt.sm_90.async src/cohort.cu 90 8.1 -DASYNC
compile rekt.sm_70 rektcuda/src/rekt.cu 70 7.8
