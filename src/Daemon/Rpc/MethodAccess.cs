using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The ACL requirements of an RPC method. Every method must declare them in order to compile. The server enforces them before and after
/// running the method, so that services do not have to.
/// </summary>
/// <param name="permissions">A description of the required permissions, such as <c>key:read</c>.</param>
internal sealed class MethodAccess<TRequest, TReply>(string permissions) : IMethodAccess
{
    public string Permissions => permissions;

    public bool IsOpen { get; init; }

    public bool IsByService { get; init; }

    public bool IsDeclared => IsOpen || IsByService || Allows is not null || Shows is not null || Filter is not null;

    /// <summary>Selects requests that carry their own authorization, so that the token is not checked; null if there are none.</summary>
    public Func<TRequest, bool>? Exempts { get; init; }

    /// <summary>
    /// Whether a request that names a cluster peer reads only rows imported from it. All checks of such a request, including those of the
    /// service, then use <see cref="ResolvedToken.ForCatalog"/>.
    /// </summary>
    public bool HasImportRule { get; init; }

    /// <summary>Decides whether the request is allowed; null if it always is.</summary>
    public Func<Authorizer, TRequest, bool>? Allows { get; init; }

    /// <summary>The error returned if the request is denied.</summary>
    public string DeniedError { get; init; } = AccessErrors.PermissionDenied;

    /// <summary>
    /// Decides whether the caller may see any result. If not, the reply is <see cref="Nothing"/>, returned immediately and without an
    /// index.
    /// </summary>
    public Func<Authorizer, TRequest, bool>? Shows { get; init; }

    public TReply Nothing { get; init; } = default!;

    /// <summary>
    /// Removes what the caller may not read from a reply. Replies are shared, so the filter must return either a copy or the unchanged
    /// reply.
    /// </summary>
    public Func<ReplyFilter, TReply, TReply>? Filter { get; init; }
}

/// <inheritdoc cref="MethodAccess{TRequest, TReply}"/>
internal interface IMethodAccess
{
    string Permissions { get; }

    /// <summary>
    /// The token is not checked, and need not be valid: either anyone may call the method, or the service determines which token applies.
    /// </summary>
    bool IsOpen { get; }

    /// <summary>The service checks permissions itself, because the check depends on stored state. It receives the resolved token.</summary>
    bool IsByService { get; }

    /// <summary>Whether any requirement is declared. An empty declaration is a bug.</summary>
    bool IsDeclared { get; }
}
