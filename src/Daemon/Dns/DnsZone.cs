using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Dns;

/// <summary>A domain that the agent serves, with its SOA record and negative responses. Immutable.</summary>
internal sealed class DnsZone
{
    /// <param name="domain">The domain in wire format and lowercase.</param>
    public DnsZone(byte[] domain, SoaConfig soa)
    {
        Domain = domain;
        Authority = DnsRecords.Authority(
            domain, [2, .. "ns"u8, .. domain], [10, .. "hostmaster"u8, .. domain], (soa.Refresh, soa.Retry, soa.Expire, soa.MinTtl));
        Unknown = Negative(ResponseCode.NameError);
        NoData = Negative(ResponseCode.NoError);
    }

    public byte[] Domain { get; }

    /// <summary>The SOA record.</summary>
    public ResourceRecord Authority { get; }

    /// <summary>The NXDOMAIN response: neither the name nor any name below it exists.</summary>
    public EncodedResponse Unknown { get; }

    /// <summary>The NODATA response: the name exists but has no records of the requested type.</summary>
    public EncodedResponse NoData { get; }

    /// <summary>Returns the name <c>subject.kind.datacenter.domain</c>, or null if it is not a valid DNS name.</summary>
    /// <param name="datacenter">A datacenter, a pair such as <c>east.peer</c>, or empty for neither.</param>
    public byte[]? GetName(string subject, string kind, string datacenter)
    {
        Span<byte> name = stackalloc byte[DnsName.BytesMax];
        int length = 0;
        bool isName = DnsName.TryAppend(subject, name, ref length) && DnsName.TryAppend(kind, name, ref length)
            && (datacenter.Length == 0 || DnsName.TryAppend(datacenter, name, ref length)) && length + Domain.Length <= DnsName.BytesMax;
        return isName ? [.. name[..length], .. Domain] : null;
    }

    private EncodedResponse Negative(ResponseCode code) => new(code, AnswerSection.Empty, new AnswerSection([new AnswerPart(Authority)]));
}
