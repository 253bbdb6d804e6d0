using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>Replaces the manually assigned virtual IPs of a service.</summary>
[ConsulStruct("AssignServiceManualVIPsRequest")]
public sealed record ManualVirtualIpsRequest : IDatacenterRequest, ILeveled
{
    private const int MaxAddresses = 8;

    /// <summary>Defaults to the agent's datacenter.</summary>
    public string Datacenter { get; init; } = "";

    public string Service { get; init; } = "";

    /// <summary>At most 8 IPv4 addresses.</summary>
    [Field("ManualVIPs")]
    public IReadOnlyList<string>? ManualVips { get; init; }

    [Field(NotInJson = true)]
    public string Token { get; init; } = "";

    StateFeature? ILeveled.RequiredFeature => ServiceVirtualIp.Feature;

    /// <returns>An error message, or null if the addresses are valid.</returns>
    public string? Validate()
    {
        if (ManualVips?.Count > MaxAddresses)
            return $"ManualVIPs: cannot associate more than {MaxAddresses} manual virtual IPs with the same service";
        return ManualVips?.FirstOrDefault(static text => !IsIpv4(text)) is { } invalid
            ? $"ManualVIPs: {GoText.Quote(invalid)} is not a valid IPv4 address" : null;
    }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    /// <summary>Accepts only the canonical form, because the addresses of different services are compared as strings.</summary>
    private static bool IsIpv4(string text) =>
        IPAddress.TryParse(text, out IPAddress? ip) && ip.AddressFamily == AddressFamily.InterNetwork && ip.ToString() == text;
}
