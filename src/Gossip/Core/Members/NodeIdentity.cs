using System.Buffers.Binary;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Members;

/// <summary>
/// The data that a node advertises about itself. Immutable, so a broadcast can retain it while the member changes, and multiple cores in
/// one process can share it.
/// </summary>
internal sealed class NodeIdentity
{
    private NodeIdentity(byte[] name, ulong hash, GossipAddress address, byte[] meta, VersionVector vsn)
    {
        Name = name;
        Hash = hash;
        Address = address;
        Meta = meta;
        Vsn = vsn;
    }

    /// <summary>The node name. All identities during one member's lifetime share the same array.</summary>
    public byte[] Name { get; }

    /// <summary><see cref="ComputeHash"/> of the name.</summary>
    public ulong Hash { get; }

    public GossipAddress Address { get; }

    public byte[] Meta { get; }

    public VersionVector Vsn { get; }

    public static NodeIdentity From(in Alive alive) =>
        new(alive.Node.ToArray(), ComputeHash(alive.Node.Span), alive.Addr, alive.Meta.ToArray(), alive.Vsn);

    /// <summary>Returns this identity if the message changes nothing, otherwise an updated identity with the same name.</summary>
    public NodeIdentity Updated(in Alive alive)
    {
        bool sameMeta = alive.Meta.Span.SequenceEqual(Meta);
        if (sameMeta && alive.Addr == Address && alive.Vsn == Vsn) return this;
        return new NodeIdentity(Name, Hash, alive.Addr, sameMeta ? Meta : alive.Meta.ToArray(), alive.Vsn);
    }

    public Alive ToAlive(uint incarnation) => new(incarnation, Name, Address, Meta, Vsn);

    /// <summary>Returns a well-distributed 64-bit hash, which can replace the name wherever a rare collision is harmless.</summary>
    public static ulong ComputeHash(ReadOnlySpan<byte> name)
    {
        ulong hash = 0x9e3779b97f4a7c15 ^ ((ulong)name.Length * 0xff51afd7ed558ccd);
        while (name.Length >= 8)
        {
            hash = Mix(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(name));
            name = name[8..];
        }

        ulong tail = 0;
        for (int i = 0; i < name.Length; i++) tail |= (ulong)name[i] << (8 * i);
        return Mix(hash ^ tail);
    }

    private static ulong Mix(ulong value)
    {
        ulong high = Math.BigMul(value, 0xa0761d6478bd642f, out ulong low);
        return high ^ low;
    }
}
