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

    private readonly bool _defaultAllow = defaultAllow;
    private readonly IReadOnlyDictionary<RbacSource, string[]> _exceptions = exceptions;

    public static AccessSummary DenyAll { get; } = new(defaultAllow: false, new Dictionary<RbacSource, string[]>());

    /// <summary>Returns false only if <paramref name="next"/> allows everything that these rules allow.</summary>
    public bool MayLoseAccess(AccessSummary next)
    {
        if (_defaultAllow != next._defaultAllow) return _defaultAllow || _exceptions.Values.Any(static allowed => allowed.Length > 0);
        return _exceptions.Keys.Concat(next._exceptions.Keys).Any(source =>
            _defaultAllow ? !Covers(Find(source), next.Find(source)) : !Covers(next.Find(source), Find(source)));
    }

    /// <summary>Returns a text that is equal for equal rules.</summary>
    public string Format() => string.Join('\n', _exceptions
        .Select(static pair => $"{pair.Key.PeerDomain}/{pair.Key.Name}={string.Join(',', pair.Value)}")
        .Order(StringComparer.Ordinal).Prepend(_defaultAllow ? "allow" : "deny"));

    private static bool Covers(string[] matchers, string[] others) => matchers.Contains(Everything) || !others.Except(matchers).Any();

    private string[] Find(RbacSource source) =>
        _exceptions.GetValueOrDefault(source) ?? _exceptions.GetValueOrDefault(RbacSource.All(source.PeerDomain))
        ?? (_defaultAllow && source.PeerDomain.Length > 0 ? [Everything] : []);
}
