using System.Text.RegularExpressions;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// RPC error messages and their classification. Errors cross the wire only as strings, and peers match on substrings, so these messages are
/// part of the protocol and must not change. An error may quote a user's text, so a predicate that decides about a retry or a connection
/// uses <see cref="HasCause"/>.
/// </summary>
public static partial class RpcErrors
{
    /// <summary>The error for a stream that ends during an RPC.</summary>
    public const string EndOfFile = "EOF";

    public const string NoLeader = "No cluster leader";

    /// <summary>The leader known to Raft is not in the gossip pool.</summary>
    public const string LeaderNotTracked = "Raft leader not found in server lookup mapping";

    public const string NoPathToDatacenter = "No path to datacenter";

    /// <summary>The datacenter is known, but none of its servers is reachable.</summary>
    public const string DatacenterUnreachable = "Remote DC has no server currently reachable";

    /// <summary>Returned by a client agent that knows no servers.</summary>
    public const string NoServers = "No known Consul servers";

    public const string NotReady = "Not ready to serve consistent reads";
    public const string PermissionDenied = "Permission denied";

    /// <summary>The request's token is unknown or was deleted.</summary>
    public const string TokenNotFound = "ACL not found";

    public const string ResubmitForRechunking = "please resubmit call for rechunking";
    public const string RateLimited = "RPC rate limit exceeded";

    /// <summary>Overload protection rejected a read. The suffix makes Consul agents respond with status 429 without retrying.</summary>
    public const string ClientOverload = "too many expensive requests from this client are queued: " + RateLimited;

    /// <summary>A server's request limit rejected an RPC that another server may accept.</summary>
    public const string RetryElsewhere = "rate limit exceeded, try again later or against a different server";

    /// <summary>The leader's request limit rejected a write.</summary>
    public const string RetryLater = "rate limit exceeded for operation that can only be performed by the leader, try again later";
    public const string InsecureBetweenDatacenters = "insecure dialing prohibited between datacenters";
    public const string LeadFailed = "rpc error: lead thread didn't get connection";
    public const string PoolShutdown = "rpc error: shutdown";

    /// <summary>Follows the name of a feature that needs a state level which some server does not support.</summary>
    public const string NeedNewerServers = " need newer servers: ";

    /// <summary>Follows the name of a feature for which the cluster's state level is not raised, although its servers support it.</summary>
    public const string NeedStateLevel = " need state level ";

    public const string KeyReused = "the idempotency key was already used for a different request";
    public const string ResultNotRetained = "the write was already processed, but its result was too large to retain";
    public const string RetryTooOld = "the outcome of the write is unknown, because it is older than the retained write results";
    public const string WriteFenced = "another attempt of the write has already ended, and its result was not retained";

    /// <summary>The error for a cancelled RPC.</summary>
    public const string Canceled = "context canceled";

    public const string UnknownMethodPrefix = "rpc: can't find method ";

    /// <summary>Prefix of errors from failing to get a connection or stream.</summary>
    public const string GettingClientPrefix = "rpc error getting client: ";

    /// <summary>Prefix of errors from a failed RPC. Each forwarding server adds it again.</summary>
    public const string MakingCallPrefix = "rpc error making call: ";

    internal const string GetConnectionPrefix = GettingClientPrefix + "failed to get conn: ";
    internal const string StartStreamPrefix = GettingClientPrefix + "failed to start stream: ";
    internal const string InsecureConnectPrefix = "rpcinsecure error establishing connection: ";
    internal const string InsecureCallPrefix = "rpcinsecure error making call: ";
    internal const string SessionShutdown = "session shutdown";
    internal const string EmptyText = "rpc: error without a text";
    internal const string UndecodableReply = "codec.decoder: the reply cannot be decoded";
    internal const string ReplyTooLarge = "codec.decoder: the reply is too large";

    /// <summary>
    /// Returns whether an error is the given message, apart from the prefixes that RPCs and Raft proposals add. A failed dial quotes no
    /// request, so any message that ends it counts too.
    /// </summary>
    public static bool HasCause(string error, string message) =>
        error.EndsWith(message, StringComparison.Ordinal) && (GetCause(error).Length == message.Length || NeverArrived(error));

    /// <summary>Returns an error without the prefixes that RPCs and Raft proposals add.</summary>
    public static ReadOnlySpan<char> GetCause(string error) => error.AsSpan(CausePrefixes().Match(error).Length);

    /// <summary>Like <see cref="HasCause"/>, for a message that is followed by details.</summary>
    public static bool HasCausePrefix(string error, string prefix) => GetCause(error).StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>
    /// Returns true if the error means that a connection or stream was lost, on this hop or the next, rather than that the RPC was
    /// rejected.
    /// </summary>
    public static bool IsEofLike(string error) =>
        HasCause(error, EndOfFile) || HasCause(error, YamuxStream.StreamClosed) || HasCause(error, SessionShutdown);

    /// <summary>Returns true if a failed RPC is safe to retry: it definitely changed nothing, or it is a read whose stream broke.</summary>
    public static bool CanRetry(bool isRead, string error) =>
        IsNoLeader(error) || IsRetryLater(error) || HasCause(error, ResubmitForRechunking) || (isRead && IsEofLike(error));

    /// <summary>Returns true if a server failed to forward the RPC. The RPC did not run anywhere, so it is safe to retry.</summary>
    public static bool NeverArrived(string error) => HasCausePrefix(error, GettingClientPrefix);

    /// <summary>Returns true if a reply arrived but is malformed or too large, which a retry would not change.</summary>
    public static bool IsUnusableReply(string error) =>
        error.EndsWith(UndecodableReply, StringComparison.Ordinal) || error.EndsWith(ReplyTooLarge, StringComparison.Ordinal);

    /// <summary>Returns true if the token is unknown or lacks a permission.</summary>
    public static bool IsAclDenied(string error) => IsPermissionDenied(error) || IsTokenNotFound(error);

    public static bool IsPermissionDenied(string error) => Mentions(error, PermissionDenied);

    public static bool IsTokenNotFound(string error) => Mentions(error, TokenNotFound);

    public static bool IsNoLeader(string error) => HasCause(error, NoLeader) || HasCausePrefix(error, NoLeader + ": ");

    /// <summary>Like <see cref="IsNoLeader"/>, for an error that an HTTP client has wrapped.</summary>
    public static bool MentionsNoLeader(string error) => Mentions(error, NoLeader);

    /// <summary>Whether the error is one that every agent gets until its cluster has formed.</summary>
    public static bool IsNoCluster(string error) => MentionsNoLeader(error) || Mentions(error, NoServers);

    public static bool IsLeaderNotTracked(string error) => HasCause(error, LeaderNotTracked);

    public static bool IsNoPathToDatacenter(string error) => Mentions(error, NoPathToDatacenter);

    public static bool IsClientOverload(string error) => HasCause(error, ClientOverload);

    public static bool IsRateLimited(string error) => Mentions(error, RateLimited);

    /// <summary>Returns true if the request's content needs a state level that some server does not support.</summary>
    public static bool IsStateLevel(string error) => IsStateLevel(error, feature: "");

    /// <summary>Returns whether a write was rejected because the cluster lacks the state level of the named feature.</summary>
    public static bool IsStateLevel(string error, string feature) =>
        Mentions(error, feature + NeedNewerServers) || Mentions(error, feature + NeedStateLevel);

    public static bool IsKeyReused(string error) => HasCause(error, KeyReused);

    public static bool IsRetryElsewhere(string error) => HasCause(error, RetryElsewhere);

    public static bool IsRetryLater(string error) => HasCause(error, RetryLater);

    public static bool IsPoolShutdown(string error) => error.EndsWith(PoolShutdown, StringComparison.Ordinal);

    /// <summary>Returns true if the server does not implement the RPC, as with Consul and our extensions.</summary>
    public static bool IsUnknownMethod(string error) => Mentions(error, UnknownMethodPrefix);

    internal static string IllFormed(string name) => $"rpc: service/method request ill-formed: {name}";

    internal static string UnknownService(string name) => $"rpc: can't find service {name}";

    internal static string UnknownMethod(string name) => UnknownMethodPrefix + name;

    internal static string UnsupportedVersion(int version) =>
        $"cannot make client connection, unsupported protocol version {version}";

    internal static string RequestTooLarge(long maxBytes) => $"rpc: request too large, max size: {maxBytes} bytes";

    internal static string Overloaded(int maxInFlight) => $"rpc: server busy, {maxInFlight} requests in flight";

    internal static string Internal(string name) => $"rpc: internal error in {name}";

    /// <summary>
    /// Returns the error for a request body that cannot be decoded. If the body is not a struct, the message matches Consul's, including
    /// the value type number.
    /// </summary>
    internal static string UndecodableBody(ReadOnlySpan<byte> body)
    {
        int kind = new MsgPackReader(body).Peek() switch
        {
            MsgPackKind.SignedInteger => 2,
            MsgPackKind.UnsignedInteger => 3,
            MsgPackKind.Float => 4,
            MsgPackKind.Bool => 5,
            MsgPackKind.Raw => 6,
            MsgPackKind.Bin => 8,
            MsgPackKind.Extension => 0xc,
            _ => 0,
        };
        return kind == 0
            ? "codec.decoder: the request cannot be decoded"
            : $"codec.decoder: Only encoded map or array can be decoded into a struct. (valueType: {kind:x})";
    }

    /// <summary>
    /// Returns whether an error contains a message outside of double quotes. This is for messages with arbitrary prefixes, where a missed
    /// match is the greater harm: a missed ACL denial would leave a cached result in use.
    /// </summary>
    private static bool Mentions(string error, string message) => error.Contains(message, StringComparison.Ordinal)
        && QuotedText().Replace(error, "\"\"").Contains(message, StringComparison.Ordinal);

    /// <summary>What Consul and Consul.Fast put before the errors of connections and of Raft.</summary>
    [GeneratedRegex("^((rpc(insecure)? error making call|(raft )?apply failed|Failed to apply [a-z -]+ request"
        + "|error computing next serial number): )*", RegexOptions.ExplicitCapture)]
    private static partial Regex CausePrefixes();

    [GeneratedRegex(@"(?<!\\)""(?>[^""\\]+|\\.)*""")]
    private static partial Regex QuotedText();
}
