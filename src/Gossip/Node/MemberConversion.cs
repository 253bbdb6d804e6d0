using System.Text;
using Consul.Fast.Gossip.Core;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Transport;
using Consul.Fast.Gossip.Wire;

namespace Consul.Fast.Gossip.Node;

/// <summary>Converts the core's member state to public <c>Member</c> objects.</summary>
internal static class MemberConversion
{
    public static Member From(in MemberView view) => From(view.Name, view.Address, view.Meta, view.Vsn, view.Status);

    public static Member From(
        ReadOnlyMemory<byte> name, GossipAddress address, ReadOnlyMemory<byte> meta, VersionVector vsn, MemberStatus status) =>
        new(Encoding.UTF8.GetString(name.Span), AddressConversion.ToAddress(address), address.Port, GetTags(meta), status)
        {
            Protocol = new ProtocolVersions(vsn.PMin, vsn.PMax, vsn.PCur),
            Delegate = new ProtocolVersions(vsn.DMin, vsn.DMax, vsn.DCur),
        };

    /// <summary>Decodes tags. The strings are interned because most members have the same tags.</summary>
    private static KeyValuePair<string, string>[] GetTags(ReadOnlyMemory<byte> meta)
    {
        List<KeyValuePair<string, string>> tags = [];
        TagReader reader = new(meta);
        while (reader.TryNext(out ReadOnlyMemory<byte> name, out ReadOnlyMemory<byte> value))
        {
            tags.Add(new(SharedTexts.Get(name.Span), SharedTexts.Get(value.Span)));
        }

        tags.Sort(static (left, right) => string.CompareOrdinal(left.Key, right.Key));
        return [.. tags];
    }
}
