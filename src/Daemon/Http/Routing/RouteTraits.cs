using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>What a route declares besides its handler. By default, its writes are audited and its path argument is hidden.</summary>
internal sealed record RouteTraits
{
    public static readonly RouteTraits Default = new();

    public PathArgument Argument { get; init; }

    /// <summary>Whether the handler gets the raw path, because decoding or normalizing the path would change its meaning.</summary>
    public bool TakesPathAsSent { get; init; }

    /// <summary>The query parameters that the route uses; all others get a warning. Null to ignore unknown parameters silently.</summary>
    public KnownParameters? Parameters { get; init; }

    /// <summary>Replaces <see cref="Parameters"/> for a route that serves several kinds of request.</summary>
    public Func<HttpExchange, KnownParameters>? SelectParameters { get; init; }

    /// <summary>
    /// A token needs write permission on one of these resources before an expensive body is decoded. Only for routes that the local
    /// datacenter authorizes: in the primary datacenter, the same token can have other policies.
    /// </summary>
    public AccessResource[]? BodyPermission { get; init; }

    /// <summary>The name of the route's <see cref="CatalogCounters"/>; null for none.</summary>
    public string? Counter { get; init; }

    /// <summary>Adds the object in the path to the audit event of a write, if no RPC or handler has named an object.</summary>
    public Action<AuditEvent, HttpExchange>? Audit { get; init; }

    /// <summary>Whether requests change no stored state, although they use a write method.</summary>
    public bool SkipsAudit { get; init; }

    /// <summary>
    /// Whether a second attempt of a write can have another effect than the first, even with an idempotency key. Other writes either have a
    /// write ID, or set a state and are safe to repeat.
    /// </summary>
    public bool IsUnsafeToRetry { get; init; }

    /// <summary>
    /// The patterns of Consul 1.10 that read or change the same data, for <see cref="BlockedEndpoints"/>. Every route that Consul 1.10
    /// lacks must declare them. Empty if the route returns only constants, counts, or data that Consul 1.10 does not have.
    /// </summary>
    public string[]? BlockedWith { get; init; }

    /// <summary>The query parameter that takes the place of the path argument of the <see cref="BlockedWith"/> patterns.</summary>
    public string? ArgumentParameter { get; init; }
}

/// <summary>What the path names after a prefix pattern. This decides who may see it in <c>/v1/agent/top</c>.</summary>
internal enum PathArgument
{
    Hidden,

    /// <summary>Hidden, and also redacted in logs. A test checks that <see cref="LogUrl"/> knows the route.</summary>
    Secret,
    Public,
    Key,
    Event,
    Service,
    Node,

    /// <summary>A prepared query's name or its secret ID, optionally followed by an action.</summary>
    Query,

    /// <summary>The ID of a service, check or config entry. ACL rules do not refer to it, so a viewer must read all the catalog.</summary>
    CatalogId,
    AclObject,
}
