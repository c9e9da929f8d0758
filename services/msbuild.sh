#!/bin/sh
# msbuild.sh ARGUMENT...: a quiet `dotnet msbuild`, tuned for a compiler that has just started. The numbers are hexadecimal.
# By default the compiler spends a quarter of a first build on optimizing its own code and on collecting garbage.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=400 DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=4000000
# With the delay that ./redoubt sets for short commands, it would never get optimized code.
unset DOTNET_TC_CallCountingDelayMs
exec dotnet msbuild -nologo -v:q -clp:NoSummary "$@"
