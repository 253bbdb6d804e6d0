using System.Net;

namespace Consul.Fast.Net.Names;

/// <summary>The result of a lookup: the addresses, or an error in Go's wording.</summary>
/// <param name="Addresses">The addresses in the system resolver's order; empty on error.</param>
public readonly record struct NameLookupResult(IReadOnlyList<IPAddress> Addresses, string? Error)
{
    internal static NameLookupResult Failed(string host, string reason) => new([], $"lookup {host}: {reason}");
}
