using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Xds.Ads;

/// <summary>The identity that an xDS client sends with its first request.</summary>
/// <param name="Envoy">Null unless the client is Envoy and reports its version.</param>
/// <param name="Token">The entry <c>x-consul-token</c> of the node's metadata; empty if there is none.</param>
/// <param name="NodeName">The entry <c>node_name</c>, the Consul node on which the proxy is registered; empty if there is none.</param>
internal sealed record AdsNode(string Id, Version? Envoy, string Token, string NodeName = "")
{
    /// <summary>Omits the token, which must not reach a log.</summary>
    public override string ToString() => Id;
}

/// <summary>The members that the requests of both protocols have.</summary>
internal abstract class AdsRequest
{
    public AdsNode? Node { get; set; }

    public string TypeUrl { get; set; } = "";

    /// <summary>Null for a type that is not served.</summary>
    public ResourceType? Type => ResourceType.FromUrl(TypeUrl);

    /// <summary>The nonce of the response that this request acknowledges or rejects; empty if there is none.</summary>
    public string Nonce { get; set; } = "";

    /// <summary>Why the client rejected the response; null unless this request is a NACK.</summary>
    public string? Error { get; set; }
}

/// <summary>A request of the state-of-the-world protocol.</summary>
internal sealed class DiscoveryRequest : AdsRequest
{
    /// <summary>The version that the client last accepted.</summary>
    public string Version { get; set; } = "";

    public List<string> Names { get; } = [];
}

/// <summary>A request of the delta protocol.</summary>
internal sealed class DeltaRequest : AdsRequest
{
    public List<string> Subscribe { get; } = [];

    public List<string> Unsubscribe { get; } = [];

    /// <summary>The versions that a reconnecting client holds, by resource name.</summary>
    public List<KeyValuePair<string, string>> InitialVersions { get; } = [];
}
