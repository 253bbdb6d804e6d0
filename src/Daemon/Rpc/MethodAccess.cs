using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// What a caller's token must allow. Every call declares it, and does not compile without; the server that answers asks before and
/// after the answer, so that services need not think of it.
/// </summary>
/// <param name="rights">In words: <c>key:read</c>.</param>
internal sealed class MethodAccess<TRequest, TReply>(string rights) : IMethodAccess
{
    public string Rights => rights;

    public bool IsOpen { get; init; }

    public bool IsByService { get; init; }

    public bool IsDeclared => IsOpen || IsByService || Allows is not null || Shows is not null || Filter is not null;

    /// <summary>
    /// Requests that carry their right in themselves, so that nobody looks at the token; null when there are none.
    /// </summary>
    public Func<TRequest, bool>? Exempts { get; init; }

    /// <summary>Whether the request may be made at all; null when it always may.</summary>
    public Func<Authorizer, TRequest, bool>? Allows { get; init; }

    /// <summary>The error when it may not.</summary>
    public string Refusal { get; init; } = AccessErrors.PermissionDenied;

    /// <summary>Whether there is anything to see; otherwise the answer is <see cref="Nothing"/>, without an index and at once.</summary>
    public Func<Authorizer, TRequest, bool>? Shows { get; init; }

    public TReply Nothing { get; init; } = default!;

    /// <summary>Leaves out of an answer what the caller may not see. Answers are shared: it makes a new one or returns the same.</summary>
    public Func<ReplyFilter, TReply, TReply>? Filter { get; init; }
}

/// <inheritdoc cref="MethodAccess{TRequest, TReply}"/>
internal interface IMethodAccess
{
    string Rights { get; }

    /// <summary>
    /// Nobody looks at the token, be it known or not: anybody may call it, or the service finds out itself whose rights count.
    /// </summary>
    bool IsOpen { get; }

    /// <summary>The service decides, since it takes what is stored to do so. It is handed the caller.</summary>
    bool IsByService { get; }

    /// <summary>Says something; an empty declaration is a mistake.</summary>
    bool IsDeclared { get; }
}
