namespace Consul.Fast.Storage.Records;

/// <summary>
/// A service definition from a config file or the HTTP API. Also nested in another service's registration to define its sidecar proxy:
/// agents register the sidecar, while the catalog only stores the definition.
/// </summary>
[ConsulStruct]
public sealed record ServiceDefinition
{
    /// <summary>Empty for an ordinary service, otherwise a mesh kind such as <c>connect-proxy</c>.</summary>
    [Field(OmitEmpty = true, GoType = "ServiceKind")]
    public string Kind { get; init; } = "";

    /// <summary>Unique on the agent; defaults to the name.</summary>
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>Empty means the node's address.</summary>
    public string Address { get; init; } = "";

    [Field(Aliases = ["tagged_addresses"])]
    public SortedMap<ServiceAddress>? TaggedAddresses { get; init; }

    public SortedMap<string>? Meta { get; init; }

    public long Port { get; init; }

    /// <summary>The named ports. They are stored from state level 4.</summary>
    [Field(OmitEmpty = true, Level = ServicePort.Level, Describes = true, Feature = ServicePort.Feature)]
    public IReadOnlyList<ServicePort>? Ports { get; init => field = OptionalBlock.OrNull(value); }

    public string SocketPath { get; init; } = "";

    /// <summary>The single check of an HTTP API registration. In config files it is merged into <see cref="Checks"/>.</summary>
    public CheckType Check { get; init; } = CheckType.None;

    public IReadOnlyList<CheckType?>? Checks { get; init; }

    /// <summary>Null if unspecified, which means a weight of 1 for both passing and warning.</summary>
    public ServiceWeights? Weights { get; init; }

    /// <summary>The ACL token used to sync the registration to the catalog.</summary>
    public string Token { get; init; } = "";

    /// <summary>True lets other writers of the catalog change the tags.</summary>
    [Field(Aliases = ["enable_tag_override"])]
    public bool EnableTagOverride { get; init; }

    [Field(OmitEmpty = true, Level = 1, Describes = true, Feature = Locality.Feature)]
    public Locality? Locality { get; init => field = Locality.NullIfEmpty(value); }

    /// <summary>Null when the registration has no proxy settings.</summary>
    public ServiceProxy? Proxy { get; init; }

    /// <summary>Null when the registration has no mesh settings.</summary>
    public ServiceConnect? Connect { get; init; }

    /// <summary>All checks in the order their IDs are numbered: <c>Check</c> first, unless it is empty.</summary>
    public IEnumerable<CheckType> AllChecks =>
        (Check == CheckType.None ? [] : new[] { Check }).Concat((Checks ?? []).OfType<CheckType>());
}
