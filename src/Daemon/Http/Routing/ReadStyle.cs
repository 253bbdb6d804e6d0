using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Http.Routing;

/// <summary>The ways in which Consul's read routes differ from each other, apart from their own parameters and bodies.</summary>
internal sealed record ReadStyle(NamespaceCheck Namespace, MetaHeaders Headers)
{
    /// <summary>Catalog and health reads.</summary>
    public static readonly ReadStyle Discovery = new(NamespaceCheck.BeforeOptions, MetaHeaders.Always | MetaHeaders.Consistency);

    /// <summary>Reads under <c>/v1/internal/ui/</c>.</summary>
    public static readonly ReadStyle Ui = new(NamespaceCheck.BeforeOptions, MetaHeaders.Always);

    /// <summary>Reads under <c>/v1/internal/ui/</c> that can select a cluster peer.</summary>
    public static readonly ReadStyle PeeredUi = Ui with { AcceptsPeer = true };

    /// <summary>Reads of other objects that Consul Enterprise keeps in namespaces.</summary>
    public static readonly ReadStyle Namespaced = new(NamespaceCheck.AfterOptions, MetaHeaders.Always);

    /// <summary>Reads of objects that have no namespace.</summary>
    public static readonly ReadStyle Global = new(NamespaceCheck.None, MetaHeaders.Always);

    /// <summary>Reads of ACL objects.</summary>
    public static readonly ReadStyle Acl = Namespaced with { NamesDatacenter = true };

    /// <summary>Whether a request without <c>?dc</c> names the local datacenter instead of leaving the field empty.</summary>
    public bool NamesDatacenter { get; init; }

    /// <summary>Whether <c>?peer</c> selects the imports of a cluster peer. Otherwise the parameter is rejected.</summary>
    public bool AcceptsPeer { get; init; }

    /// <summary>Writes the response to a failed read, including its headers; null for the usual status codes.</summary>
    public Func<ReadResponse, string, ValueTask>? RenderError { get; init; }

    /// <summary>Fills a request from the parameters common to all reads. Returns false if an error response has been set.</summary>
    public bool TryParseOptions(HttpExchange exchange, QueryRequest request)
    {
        if (Namespace == NamespaceCheck.BeforeOptions && exchange.RejectsNamespace(AcceptsPeer)) return false;
        if (!exchange.TryParseQueryOptions(request, AcceptsPeer)) return false;
        if (Namespace == NamespaceCheck.AfterOptions && exchange.RejectsNamespace(AcceptsPeer)) return false;
        if (NamesDatacenter && request.Datacenter.Length == 0) request.Datacenter = exchange.Options.Datacenter;
        return true;
    }
}

/// <summary>When a route rejects a namespace. The order decides which error a request with several invalid parameters gets.</summary>
internal enum NamespaceCheck
{
    /// <summary>A namespace is ignored.</summary>
    None,
    BeforeOptions,
    AfterOptions,
}

/// <summary>The responses on which a route sets the query metadata headers. Its renderer may set them on others.</summary>
[Flags]
internal enum MetaHeaders
{
    None = 0,
    OnSuccess = 1,
    OnError = 2,
    Always = OnSuccess | OnError,

    /// <summary>Adds <c>X-Consul-Effective-Consistency</c> on success.</summary>
    Consistency = 4,
}
