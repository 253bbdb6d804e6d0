using System.Runtime.CompilerServices;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>Marks a fact that runs iptables in a network namespace. Skipped without root or iptables, unless peers are required.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class IptablesFactAttribute : FactAttribute
{
    public IptablesFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (!Peers.Required && !(Environment.IsPrivilegedProcess && File.Exists("/usr/sbin/iptables"))) Skip = "needs root and iptables";
    }
}
