namespace Consul.Fast.Daemon.Dns.Wire;

/// <summary>DNS response codes (RCODE) with their wire values.</summary>
internal enum ResponseCode
{
    NoError = 0,
    FormatError = 1,
    ServerFailure = 2,
    NameError = 3,
    NotImplemented = 4,
    Refused = 5,
}
