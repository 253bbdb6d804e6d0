using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;

namespace Consul.Fast.Extensions;

/// <summary>A TCP listener of the web server.</summary>
/// <param name="Address">Null for all interfaces, on which the web server also listens for any host name but localhost.</param>
/// <param name="Name">The name in the section <c>Kestrel:Endpoints</c>, or null.</param>
internal sealed record Listener(string Scheme, IPAddress? Address, int Port, string? Name = null)
{
    /// <summary>Returns the listeners of a web server that has started. An application without one has none.</summary>
    public static Listener[] FindAll(IServer? server, IConfiguration? configuration)
    {
        IConfigurationSection[] named = [.. configuration?.GetSection("Kestrel:Endpoints").GetChildren() ?? []];
        return
        [
            .. (server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? []).Select(Parse).OfType<Listener>().Select(listener =>
                listener with { Name = Array.Find(named, endpoint => endpoint["Url"] is { } url && Parse(url) == listener)?.Key }),
        ];
    }

    /// <returns>Null for a Unix socket or a named pipe.</returns>
    public static Listener? Parse(string url)
    {
        var binding = BindingAddress.Parse(url);
        if (binding.IsUnixPipe || binding.IsNamedPipe) return null;
        IPAddress? address = binding.Host.Equals(InstanceEndpoints.Localhost, StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
            : IPAddress.TryParse(binding.Host, out IPAddress? ip) && !ip.Equals(IPAddress.Any) && !ip.Equals(IPAddress.IPv6Any) ? ip : null;
        return new Listener(binding.Scheme.ToLowerInvariant(), address, binding.Port);
    }
}
