using System.Net;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>The source of a request, as overload protection distinguishes it.</summary>
/// <param name="Address">Null for a Unix socket.</param>
/// <param name="Secret">The token's secret ID; empty for none.</param>
internal readonly record struct Requester(IPAddress? Address, string Secret)
{
    /// <summary>Returns the address, or <c>@</c> for a Unix socket. Never contains the secret.</summary>
    public override string ToString() => Address?.ToString() ?? "@";
}
