using System.Buffers;
using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Storage.Records;

/// <summary>Computes content hashes of ACL objects, which replication uses to detect changes.</summary>
public static class AclHash
{
    /// <summary>Hashes all mutable fields of a token.</summary>
    public static byte[] Compute(AclToken token)
    {
        ArgumentNullException.ThrowIfNull(token);
        var texts = new ArrayBufferWriter<byte>();
        Add(texts, token.Description);
        Add(texts, token.Type);
        Add(texts, token.Rules);
        Add(texts, token.Local ? "local" : "global");
        foreach (AclLink link in token.Policies ?? []) Add(texts, link.Id);
        foreach (AclLink link in token.Roles ?? []) Add(texts, link.Id);
        Add(texts, token.ServiceIdentities, token.NodeIdentities);
        Add(texts, token.TemplatedPolicies);
        return Blake2b.Hash(texts.WrittenSpan);
    }

    public static byte[] Compute(AclPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        var texts = new ArrayBufferWriter<byte>();
        Add(texts, policy.Name);
        Add(texts, policy.Description);
        Add(texts, policy.Rules);
        foreach (string datacenter in policy.Datacenters ?? []) Add(texts, datacenter);
        return Blake2b.Hash(texts.WrittenSpan);
    }

    public static byte[] Compute(AclRole role)
    {
        ArgumentNullException.ThrowIfNull(role);
        var texts = new ArrayBufferWriter<byte>();
        Add(texts, role.Name);
        Add(texts, role.Description);
        foreach (AclLink link in role.Policies ?? []) Add(texts, link.Id);
        Add(texts, role.ServiceIdentities, role.NodeIdentities);
        Add(texts, role.TemplatedPolicies);
        return Blake2b.Hash(texts.WrittenSpan);
    }

    /// <summary>Hashes the wire encoding of a whole record.</summary>
    public static byte[] Compute<T>(T record, Action<MsgPackWriter, T> write)
    {
        ArgumentNullException.ThrowIfNull(write);
        var bytes = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(bytes), record);
        return Blake2b.Hash(bytes.WrittenSpan);
    }

    private static void Add(
        ArrayBufferWriter<byte> texts, IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes)
    {
        foreach (AclServiceIdentity service in services ?? [])
        {
            Add(texts, service.ServiceName);
            foreach (string datacenter in service.Datacenters ?? []) Add(texts, datacenter);
        }

        foreach (AclNodeIdentity node in nodes ?? [])
        {
            Add(texts, node.NodeName);
            Add(texts, node.Datacenter);
        }
    }

    /// <summary>Separates the values, so that different lists never have the same hash.</summary>
    private static void Add(ArrayBufferWriter<byte> texts, IReadOnlyList<AclTemplatedPolicy>? policies)
    {
        foreach (AclTemplatedPolicy policy in policies ?? [])
        {
            Add(texts, $"\n{policy.TemplateId}\0{policy.TemplateName}\0{policy.Variable}");
            foreach (string datacenter in policy.Datacenters ?? []) Add(texts, "\0" + datacenter);
        }
    }

    private static void Add(ArrayBufferWriter<byte> texts, string text) => Encoding.UTF8.GetBytes(text, texts);
}
