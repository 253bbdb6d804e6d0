using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Xds.Ads;

/// <summary>A response of the state-of-the-world protocol.</summary>
internal sealed record DiscoveryResponse(ResourceType Type, string Version, string Nonce, IReadOnlyList<XdsResource> Resources);

/// <summary>A response of the delta protocol.</summary>
internal sealed record DeltaResponse(ResourceType Type, string Nonce, IReadOnlyList<XdsResource> Resources, IReadOnlyList<string> Removed);
