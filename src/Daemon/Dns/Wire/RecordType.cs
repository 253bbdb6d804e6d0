namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>Record and query types with their wire values. Unlisted types are passed through as numbers.</summary>
internal enum RecordType : ushort
{
    None = 0,
    A = 1,
    Ns = 2,
    Cname = 5,
    Soa = 6,
    Ptr = 12,
    Txt = 16,
    Aaaa = 28,
    Srv = 33,
    Opt = 41,
    Ds = 43,
    Axfr = 252,
    Any = 255,
}
