using System.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>One address of a destination: a service outside the catalog, which sidecars reach through a terminating gateway.</summary>
/// <param name="Host">An IP address in its canonical form, or a host name in lowercase.</param>
/// <param name="Sni">Selects the gateway's filter chain, and names the cluster in both proxies.</param>
internal sealed record DestinationAddress(string Service, string Host, long Port, string Sni)
{
    private const int SniLengthMax = 255;

    public bool IsIp => Addresses.IsIp(Host);

    /// <summary>Returns the addresses of a service's <c>Destination</c>, without those that Envoy would reject or confuse.</summary>
    public static IReadOnlyList<DestinationAddress> FindAll(ProxyContext proxy, string service, DestinationConfig? destination)
    {
        List<DestinationAddress> found = [];
        foreach (string address in destination?.Addresses ?? [])
        {
            string sni = CreateName(proxy, address.Replace('.', '-').Replace(':', '-'), service);
            bool isIp = Addresses.IsIp(address);
            string? problem = !IsValid(address) ? "it is neither an IP address nor a host name"
                : sni.Length > SniLengthMax ? $"its SNI would exceed {SniLengthMax} characters"
                : found.Exists(other => other.Sni.Equals(sni, StringComparison.OrdinalIgnoreCase)) ? "another address has the same SNI"
                : null;
            if (problem is not null) proxy.Warn($"ignoring the address {GoText.Quote(address)} of {service}, because {problem}");
            else found.Add(new(service, isIp ? IPAddress.Parse(address).ToString() : address.ToLowerInvariant(), destination!.Port, sni));
        }

        return found;
    }

    public static string CreateName(ProxyContext proxy, string label, string service) =>
        $"destination.{label}.{service}.default.{proxy.Datacenter}.internal.{proxy.Roots.TrustDomain}";

    /// <summary>Returns whether the text is a host name, or an IP address without a zone.</summary>
    public static bool IsValid(string text) =>
        Addresses.IsHostName(text) || (Addresses.IsIp(text) && !text.Contains('%', StringComparison.Ordinal));
}
