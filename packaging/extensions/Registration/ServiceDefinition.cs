using System.Net;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Extensions;

/// <summary>The body of a registration.</summary>
internal sealed record ServiceDefinition(
    [property: JsonPropertyName("ID")] string Id, string Name, string? Address, int Port, IList<string> Tags,
    IDictionary<string, string> Meta, CheckDefinition Check)
{
    /// <param name="urls">The addresses on which the web server listens. An application without one may have no port.</param>
    public static ServiceDefinition Create(string name, ConsulRegistrationOptions options, IEnumerable<string> urls)
    {
        BindingAddress? listener = urls.Select(BindingAddress.Parse)
            .Where(url => !url.IsUnixPipe && !url.IsNamedPipe && url.Port == (options.Port ?? url.Port))
            .MinBy(static url => url.Scheme != Uri.UriSchemeHttp);
        int port = options.Port ?? listener?.Port ?? 0;
        string id = options.Id ?? $"{name}-{Environment.MachineName}-{(port == 0 ? Environment.ProcessId : port)}";
        var check = new CheckDefinition($"service:{id}", "Application health", options.Ttl, options.DeregisterCriticalServiceAfter);
        return new ServiceDefinition(id, name, options.Address ?? GetAddress(listener?.Host), port, options.Tags, options.Meta, check);
    }

    /// <returns>Null if the web server listens on all interfaces, which it also does for any host name but localhost.</returns>
    private static string? GetAddress(string? host)
    {
        if (string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)) return IPAddress.Loopback.ToString();
        return IPAddress.TryParse(host, out IPAddress? address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any)
            ? address.ToString()
            : null;
    }
}

/// <param name="Status">The initial status, so that registering again does not interrupt the instance's traffic.</param>
internal sealed record CheckDefinition(
    [property: JsonPropertyName("CheckID")] string Id, string Name, [property: JsonPropertyName("TTL")] TimeSpan Ttl,
    TimeSpan? DeregisterCriticalServiceAfter, string? Status = null);

internal sealed record CheckUpdate(string Status, string Output);
