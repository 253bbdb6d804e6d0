using System.Runtime.CompilerServices;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A test that hides or injects a shared library. Skipped for the static binary.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SharedLibraryFactAttribute : FactAttribute
{
    internal const string Reason = "The static binary loads no libraries";

    public SharedLibraryFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = ProgramFile.IsStatic ? Reason : null;
}
