namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>What RBAC rules allow each source, in a form that can be compared. Immutable.</summary>
/// <param name="exceptions">
/// For each named source, the matchers of the requests that differ from the default action. A wildcard stands for all other sources of
/// its trust domain. Every trusted peer has a wildcard, and the sources of other peers cannot connect.
/// </param>
internal sealed class AccessSummary(bool defaultAllow, IReadOnlyDictionary<RbacSource, string[]> exceptions)
{
    /// <summary>The matcher of a policy that applies to every connection and request.</summary>
    public const string Everything = """{"any":true}""";

    public static AccessSummary DenyAll { get; } = new(defaultAllow: false, new Dictionary<RbacSource, string[]>());

    public bool AllowsByDefault => defaultAllow;

    public IReadOnlyDictionary<RbacSource, string[]> Exceptions => exceptions;

    /// <summary>Returns false only if <paramref name="next"/> allows everything that these rules allow.</summary>
    public bool MayLoseAccess(AccessSummary next)
    {
        if (AllowsByDefault != next.AllowsByDefault)
            return AllowsByDefault || Exceptions.Values.Any(static allowed => allowed.Length > 0);
        return Exceptions.Keys.Concat(next.Exceptions.Keys).Any(source =>
            AllowsByDefault ? !Covers(Find(source), next.Find(source)) : !Covers(next.Find(source), Find(source)));
    }

    /// <summary>Returns a text that is equal for equal rules.</summary>
    public string Format() => string.Join('\n', Exceptions
        .Select(static pair => $"{pair.Key.PeerDomain}/{pair.Key.Name}={string.Join(',', pair.Value)}")
        .Order(StringComparer.Ordinal).Prepend(AllowsByDefault ? "allow" : "deny"));

    private static bool Covers(string[] matchers, string[] others) => matchers.Contains(Everything) || !others.Except(matchers).Any();

    private string[] Find(RbacSource source) =>
        Exceptions.GetValueOrDefault(source) ?? Exceptions.GetValueOrDefault(RbacSource.All(source.PeerDomain))
        ?? (AllowsByDefault && source.PeerDomain.Length > 0 ? [Everything] : []);
}
