using System.Runtime.CompilerServices;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tests.Platform;

/// <summary>A test that changes the owners of files.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RootFactAttribute : FactAttribute
{
    public RootFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (!Environment.IsPrivilegedProcess || CurrentPlatform.IsPortable) Skip = "Changing owners needs root and the Linux platform";
    }
}
