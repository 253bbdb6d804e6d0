using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Storage.ConfigEntries;
using static Consul.Fast.Daemon.Envoy.Rbac.RbacOperators;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>The source of an intention.</summary>
/// <param name="PeerDomain">The trust domain of a cluster peer; empty for a local source.</param>
/// <param name="Name">A service, or the wildcard for all services of that domain.</param>
internal readonly record struct RbacSource(string PeerDomain, string Name)
{
    public bool IsWildcard => Name == ConfigEntryKinds.Wildcard;

    public static RbacSource All(string peerDomain) => new(peerDomain, ConfigEntryKinds.Wildcard);
}

/// <summary>Builds the principals that match the sources of intentions.</summary>
/// <param name="isHttp">Whether a peer's requests arrive through a local mesh gateway, which terminates their TLS.</param>
internal sealed class RbacPrincipals(TrustedPeers peers, bool isHttp, EnvoyVersion version)
{
    private const string AnySegment = "[^/]+";
    private const string ForwardedHeader = "x-forwarded-client-cert";

    /// <summary>
    /// The fields of the header's first element before and after its URI. They admit no other URI, so a subject or a DNS name that
    /// contains one cannot pass as the caller's identity.
    /// </summary>
    private const string FieldsBeforeUri = """^[^;,]+(?:;(?:By|Hash)=[^;,]*|;\w+="(?:[^"\\]|\\.)*")*""";

    /// <inheritdoc cref="FieldsBeforeUri"/>
    private const string FieldsAfterUri = "(?:;DNS=[^;,]*)*(?:,.*)?$";

    /// <param name="exceptions">The sources that take precedence over a wildcard.</param>
    public JsonNode Match(RbacSource source, params IEnumerable<RbacSource> exceptions) => MatchAll(
        [
            MatchIdentity(source),
            .. exceptions.Select(MatchIdentity).Concat(MatchOtherPeers(source.PeerDomain)).Select(static other => MatchOthers(other, Id)),
        ],
        Id);

    /// <summary>Matches the clients that no intention can name, such as a peer that avoids the gateway or has another namespace.</summary>
    public JsonNode MatchUnidentified() =>
        MatchOthers(MatchAny([.. peers.Domains.Prepend("").Select(domain => Match(RbacSource.All(domain)))], Id), Id);

    private static string CreatePattern(string domainPattern, RbacSource source, string wildcard) =>
        $"spiffe://{domainPattern}/ns/{SpiffeService.DefaultNamespace}/dc/{AnySegment}/svc/"
        + (source.IsWildcard ? wildcard : Matchers.EscapeRegex(UriPath.Escape(source.Name)));

    public static JsonObject MatchCertificate(JsonObject name) =>
        new() { ["authenticated"] = new JsonObject { ["principal_name"] = name } };

    private JsonObject MatchCertificate(string pattern) =>
        MatchCertificate(new JsonObject { ["safe_regex"] = Matchers.Regex($"^{pattern}$", version) });

    /// <summary>Matches a source in any datacenter. Without peers, only the local CA is trusted, so any trust domain is local.</summary>
    private JsonNode MatchIdentity(RbacSource source)
    {
        string local = peers.IsEmpty ? AnySegment : Matchers.EscapeRegex(peers.LocalDomain);
        string domain = source.PeerDomain.Length == 0 ? local : Matchers.EscapeRegex(source.PeerDomain);
        if (source.PeerDomain.Length == 0 || !isHttp) return MatchCertificate(CreatePattern(domain, source, AnySegment));

        // Any client can send the header, but the gateway replaces it, so its first element is the certificate that the gateway verified.
        // The wildcard must not match the fields after a URI, because no named source would then take precedence over it.
        string first = $"{FieldsBeforeUri};URI={CreatePattern(domain, source, wildcard: "[^/;,]+")}{FieldsAfterUri}";
        var header = new HttpHeaderMatch(ForwardedHeader, Present: false, "", "", "", Regex: first, Invert: false);
        return MatchAll([MatchCertificate($"spiffe://{local}/gateway/mesh/dc/{AnySegment}"), MatchHeader(header)], Id);
    }

    /// <summary>
    /// Matches the certificates that the CAs of all other peers have issued. Envoy verifies a certificate by the trust domain of its first
    /// URI, but matches principals against all its names, so a peer's CA could add the identity of another trust domain.
    /// </summary>
    private IEnumerable<JsonNode> MatchOtherPeers(string peerDomain)
    {
        foreach (string prefix in peers.Domains.Where(other => other != peerDomain).Select(static other => $"spiffe://{other}/"))
        {
            yield return MatchCertificate(new JsonObject { ["prefix"] = prefix });
            if (isHttp && peerDomain.Length > 0)
                yield return MatchHeader(new HttpHeaderMatch(ForwardedHeader, false, "", "", "", "", false) { Contains = prefix });
        }
    }

    private JsonObject MatchHeader(HttpHeaderMatch header) => new() { ["header"] = Matchers.Header(header, version) };
}
