using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tests.Platform;

/// <summary>A test that changes the owners of files.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RootFactAttribute : FactAttribute
{
    public RootFactAttribute()
    {
        if (!Environment.IsPrivilegedProcess || CurrentPlatform.IsPortable) Skip = "Changing owners needs root and the Linux platform";
    }
}
