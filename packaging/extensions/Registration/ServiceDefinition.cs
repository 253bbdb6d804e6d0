using System.Globalization;
using System.Net;
using System.Text.Json.Serialization;

namespace Consul.Fast.Extensions;

/// <summary>The body of a registration.</summary>
internal sealed record ServiceDefinition(
    [property: JsonPropertyName("ID")] string Id, string Name, string? Address, int Port, IList<string> Tags,
    IDictionary<string, string> Meta, CheckDefinition Check)
{
    /// <summary>Returns the listeners to register, the default one first. A configured port selects a single listener.</summary>
    public static Listener[] SelectListeners(ConsulRegistrationOptions options, IEnumerable<Listener> all)
    {
        Listener[] listeners =
        [
            .. all.Where(each => each.Port == (options.Port ?? each.Port)).OrderBy(static each => each.Scheme != Uri.UriSchemeHttp)
                .ThenBy(static each => each.Name?.ToUpperInvariant() is not (null or "HTTP" or "HTTPS" or "DEFAULT")),
        ];
        return [.. listeners.Where(each => each.Address is null || each.Address.Equals(listeners[0].Address))];
    }

    /// <param name="name">The service's name.</param>
    /// <param name="options">The application's settings.</param>
    /// <param name="listeners">From <see cref="SelectListeners"/>. An application without a web server may have no port.</param>
    /// <param name="ownAddress">Replaces the node's address, if the application listens on all interfaces.</param>
    public static ServiceDefinition Create(
        string name, ConsulRegistrationOptions options, Listener[] listeners, IPAddress? ownAddress = null)
    {
        int port = options.Port ?? listeners.FirstOrDefault()?.Port ?? 0;
        string? address = options.Address ?? (listeners.FirstOrDefault()?.Address ?? ownAddress)?.ToString();

        // Instances on one machine can have the same port at different addresses.
        string machine = address is null or "" or "127.0.0.1" ? Environment.MachineName : $"{Environment.MachineName}-{address}";
        string id = options.Id ?? $"{name}-{machine}-{(port == 0 ? Environment.ProcessId : port)}";
        var check = new CheckDefinition($"service:{id}", "Application health", options.Ttl, options.DeregisterCriticalServiceAfter);
        return new ServiceDefinition(id, name, address, port, options.Tags, CreateMeta(options, listeners), check);
    }

    private static Dictionary<string, string> CreateMeta(ConsulRegistrationOptions options, Listener[] listeners)
    {
        var meta = new Dictionary<string, string>(options.Meta);
        foreach (Listener listener in listeners)
        {
            string port = listener.Port.ToString(CultureInfo.InvariantCulture);
            meta.TryAdd(InstanceEndpoints.GetKey(listener.Scheme, name: null), port);

            // The agent accepts no other characters in a key.
            if (listener.Name is { } name && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_'))
                meta.TryAdd(InstanceEndpoints.GetKey(listener.Scheme, name), port);
        }

        return meta;
    }
}

/// <param name="Status">The initial status, so that registering again does not interrupt the instance's traffic.</param>
internal sealed record CheckDefinition(
    [property: JsonPropertyName("CheckID")] string Id, string Name, [property: JsonPropertyName("TTL")] TimeSpan Ttl,
    TimeSpan? DeregisterCriticalServiceAfter, string? Status = null);

internal sealed record CheckUpdate(string Status, string Output);
