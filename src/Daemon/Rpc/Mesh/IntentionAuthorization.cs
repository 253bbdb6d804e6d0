using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The ACL permissions required for intentions. Both the source and the destination may read an intention, so that either can see why a
/// connection is allowed or denied. Permissions on a local service do not cover a peer's service of the same name.
/// </summary>
internal static class IntentionAuthorization
{
    public static bool MayRead(Authorizer authorizer, Intention intention) =>
        (intention.SourcePeer.Length == 0 && MayReadSide(authorizer, intention.SourceName))
            || MayReadSide(authorizer, intention.DestinationName);

    /// <summary>Returns whether the intention may be written. The destination controls who may connect to it.</summary>
    public static bool MayWrite(Authorizer authorizer, Intention intention) =>
        authorizer.MayWrite(AccessResource.Intention, intention.DestinationName);

    public static IndexedIntentions Shown(ReplyFilter filter, IndexedIntentions found)
    {
        IReadOnlyList<Intention> all = found.Intentions ?? [];
        IReadOnlyList<Intention> shown = filter.Keep(
            all, static (filter, one) => MayRead(filter.Authorizer, one), "intention", static one => one.ToString());
        return ReferenceEquals(shown, all) ? found : found with { Intentions = shown };
    }

    private static bool MayReadSide(Authorizer authorizer, string name) =>
        name.Length > 0 && authorizer.MayRead(AccessResource.Intention, name);
}
