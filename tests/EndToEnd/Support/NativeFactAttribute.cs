using System.Runtime.CompilerServices;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A test of the native binary. Skipped for the JIT build.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NativeFactAttribute : FactAttribute
{
    public NativeFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = ProgramFile.IsPublished ? null : $"{ProgramFile.Variable} does not name the native binary";
}
