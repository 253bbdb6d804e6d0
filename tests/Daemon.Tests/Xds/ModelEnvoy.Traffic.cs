using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Tests.Envoy;

namespace Consul.Fast.Daemon.Tests.Xds;

/// <summary>Passes a request through the resources that the model holds. All hosts share one range of ports.</summary>
internal sealed partial class ModelEnvoy
{
    public const string ForwardedHeader = "x-forwarded-client-cert";

    /// <summary>The result of a request that an RBAC filter has stopped.</summary>
    public const string Denied = "denied";

    private readonly Dictionary<XdsResource, JsonObject> _decoded = [];

    /// <summary>The proxies that this one can connect to. Any other port belongs to an application.</summary>
    public IReadOnlyList<ModelEnvoy> Network { get; init; } = [];

    /// <summary>Returns the result of a request that reaches an application with this path.</summary>
    public static string Arrival(int port, string path) => $"arrived at {port}{path}";

    /// <summary>Sends a request from outside the mesh. Returns its <see cref="Arrival"/>, or why it failed.</summary>
    public string Send(int port, RbacModel request) => Dial($"{port}", request, tls: null);

    private static IEnumerable<JsonObject> Items(JsonNode? message, string field) => ListenerJson.GetItems(message?.AsObject(), field);

    private static string GetPort(JsonNode owner) => $"{owner["address"]!["socket_address"]!["port_value"]}";

    private static SubjectNames GetNames(X509Certificate2 certificate) => SubjectNames.From(certificate.Extensions);

    private static X509Certificate2Collection ReadCertificates(JsonNode? source)
    {
        X509Certificate2Collection certificates = [];
        if (source is not null) certificates.ImportFromPem((string)source["inline_string"]!);
        return certificates;
    }

    /// <summary>Formats the element of <c>x-forwarded-client-cert</c> for a connection.</summary>
    private static string Describe(X509Certificate2 server, X509Certificate2 client)
    {
        string pem = Uri.EscapeDataString(client.ExportCertificatePem());
        return $"By={GetNames(server).Uris[0]};Hash={client.GetCertHashString()};Cert=\"{pem}\";Chain=\"{pem}\";Subject=\"{client.Subject}\""
            + $";URI={GetNames(client).Uris[0]}{string.Concat(GetNames(client).DnsNames.Select(static name => $";DNS={name}"))}";
    }

    private IEnumerable<JsonObject> Decode(ResourceType type) => _held[type].Values.Select(resource =>
        _decoded.TryGetValue(resource, out JsonObject? json) ? json : _decoded[resource] = ProtoDecoder.Decode(type.Message, resource.Encoded));

    private JsonObject? Find(ResourceType type, JsonNode? name) =>
        Decode(type).SingleOrDefault(resource => $"{resource["name"] ?? resource["cluster_name"]}" == $"{name}");

    private string Dial(string port, RbacModel request, Handshake? tls)
    {
        foreach (ModelEnvoy proxy in Network)
        {
            if (proxy.Decode(ResourceType.Listener).SingleOrDefault(listener => GetPort(listener) == port) is { } listener)
                return proxy.Accept(listener, request, tls);
        }

        return tls is null ? $"arrived at {port}{request.Path}" : $"TLS to the application at {port}";
    }

    private string Accept(JsonObject listener, RbacModel request, Handshake? tls)
    {
        JsonObject[] chains = [.. ListenerJson.GetFilterChains(listener)];
        JsonObject? chain = chains.SingleOrDefault(each => GetServerNames(each).Contains(tls?.Sni))
            ?? chains.SingleOrDefault(static each => !GetServerNames(each).Any());
        if (chain is null) return $"no filter chain for {tls?.Sni}";

        string? client = null;
        if (chain["transport_socket"]?["typed_config"] is { } socket && socket["require_client_certificate"] is { } required && (bool)required)
        {
            if (tls is null) return "no client certificate";
            JsonNode context = socket["common_tls_context"]!;
            (X509Certificate2Collection own, X509Certificate2Collection other) = (Present(context), tls.Client.Present(tls.Context));
            if (!Trusts(context, other)) return $"the server does not trust {GetNames(other[0]).Uris[0]}";
            if (!tls.Client.Trusts(tls.Context, own)) return $"the client does not trust {GetNames(own[0]).Uris[0]}";
            request = request with { Principal = GetNames(other[0]).Uris[0], OtherNames = GetNames(other[0]).DnsNames };
            (client, tls) = (Describe(own[0], other[0]), null);
        }

        JsonNode? cluster = null;
        foreach (JsonObject filter in Items(chain, "filters"))
        {
            JsonNode config = (filter.ContainsKey("config_discovery") ? Find(ResourceType.ExtensionConfig, filter["name"])! : filter)["typed_config"]!;
            if (config["rules"] is { } rules && !request.IsAllowedBy(rules)) return Denied;
            if (config["http_filters"] is not null) return tls is null ? Route(config, request, client) : "TLS to an HTTP listener";
            cluster ??= $"{filter["name"]}".EndsWith("sni_cluster", StringComparison.Ordinal) ? tls?.Sni : config["cluster"];
        }

        return Forward(cluster, request, tls);

        static IEnumerable<string?> GetServerNames(JsonObject chain) =>
            (chain["filter_chain_match"]?["server_names"]?.AsArray() ?? []).Select(static name => (string?)name);
    }

    /// <param name="client">The element of <c>x-forwarded-client-cert</c> for the connection; null without mutual TLS.</param>
    private string Route(JsonNode manager, RbacModel request, string? client)
    {
        var headers = request.Headers.ToDictionary();
        headers.Remove(ForwardedHeader, out string? earlier);
        if (client is not null && (string?)manager["forward_client_cert_details"] is { } mode)
            headers[ForwardedHeader] = mode == "APPEND_FORWARD" && earlier is not null ? $"{earlier},{client}" : client;
        string path = (bool?)manager["normalize_path"] == true ? new Uri($"http://host{request.Path}").AbsolutePath : request.Path;
        request = request with { Headers = headers, Path = path };

        JsonObject host = Items(manager["route_config"] ?? Find(ResourceType.Route, manager["rds"]!["route_config_name"]), "virtual_hosts").Single();
        JsonNode? rules = host["typed_per_filter_config"]?["envoy.filters.http.rbac"]!["rbac"]!["rules"] ?? FindFilter("rbac")?["rules"];
        RbacModel verified = request with
        {
            // Only the key files have the keys that signed the tokens.
            Tokens = request.Tokens
                .Where(token => FindFilter("jwt_authn")?["providers"]![token.Key]?["local_jwks"]!["filename"] is not null).ToDictionary(),
        };
        if (rules is not null && !verified.IsAllowedBy(rules)) return Denied;
        return Items(host, "routes").FirstOrDefault(route => path.StartsWith((string)route["match"]!["prefix"]!, StringComparison.Ordinal)) is { } found
            ? Forward(found["route"]!["cluster"], request, tls: null) : $"no route for {path}";

        JsonNode? FindFilter(string name) =>
            Items(manager, "http_filters").SingleOrDefault(filter => (string?)filter["name"] == $"envoy.filters.http.{name}")?["typed_config"];
    }

    /// <param name="tls">The handshake of an earlier proxy, which passes through.</param>
    private string Forward(JsonNode? name, RbacModel request, Handshake? tls)
    {
        if (Find(ResourceType.Cluster, name) is not { } cluster) return $"no cluster {name}";
        JsonObject? endpoint = Items(cluster["load_assignment"] ?? Find(ResourceType.Endpoints, name), "endpoints")
            .SelectMany(static priority => Items(priority, "lb_endpoints")).FirstOrDefault(static each => (string?)each["health_status"] != "UNHEALTHY");
        if (endpoint is null) return $"no healthy endpoint in {name}";

        JsonNode? labels = endpoint["metadata"]?["filter_metadata"]?["envoy.transport_socket_match"];
        JsonObject owner = Items(cluster, "transport_socket_matches").FirstOrDefault(socket => JsonNode.DeepEquals(socket["match"], labels)) ?? cluster;
        if (owner["transport_socket"]?["typed_config"] is not { } socket) return Dial(GetPort(endpoint["endpoint"]!), request, tls);
        return tls is not null ? "TLS within TLS"
            : Dial(GetPort(endpoint["endpoint"]!), request, new Handshake(this, socket["common_tls_context"]!, (string?)socket["sni"]));
    }

    private X509Certificate2Collection Present(JsonNode context) => ReadCertificates((context["tls_certificates"]?[0]
        ?? Find(ResourceType.Secret, context["tls_certificate_sds_secret_configs"]![0]!["name"])!["tls_certificate"])!["certificate_chain"]);

    private bool Trusts(JsonNode context, X509Certificate2Collection certificates)
    {
        string uri = GetNames(certificates[0]).Uris[0];
        JsonNode sources = context["combined_validation_context"] ?? context;
        JsonNode validation = sources["validation_context"]
            ?? Find(ResourceType.Secret, sources["validation_context_sds_secret_config"]!["name"])!["validation_context"]!;
        JsonNode? roots = validation["trusted_ca"] ?? Items(validation["custom_validator_config"]!["typed_config"], "trust_domains")
            .SingleOrDefault(domain => (string?)domain["name"] == new Uri(uri).Host)?["trust_bundle"];
        string[] identities =
        [
            .. Items(sources["default_validation_context"] ?? validation, "match_typed_subject_alt_names")
                .Select(static name => (string)name["matcher"]!["exact"]!),
        ];

        using var chain = new X509Chain();
        chain.ChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chain.ChainPolicy.CustomTrustStore.AddRange(ReadCertificates(roots));
        chain.ChainPolicy.ExtraStore.AddRange(certificates);
        return (identities.Length == 0 || identities.Contains(uri)) && chain.Build(certificates[0]);
    }

    /// <summary>A TLS connection that no proxy has terminated yet.</summary>
    /// <param name="Context">The client's <c>CommonTlsContext</c>.</param>
    private sealed record Handshake(ModelEnvoy Client, JsonNode Context, string? Sni);
}
