using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>Encodes, decodes and validates peering tokens, which are JSON in base64. No error contains the token's secret.</summary>
internal static class PeeringTokenText
{
    /// <summary>A token comes from another organization, and its content is stored. A real one has a few kilobytes.</summary>
    private const int MaxLength = 256 * 1024;

    /// <summary>Creates a secret for a token or a stream, in the form of a UUID.</summary>
    public static string CreateSecret() => new Guid(RandomNumberGenerator.GetBytes(16)).ToString();

    public static string Encode(PeeringToken token) => Convert.ToBase64String(
        JsonBytes.Encode(writer => RecordJson.Write(writer, token), new() { Encoder = GoJsonEncoder.Instance }));

    public static RpcResult<PeeringToken> Decode(string text)
    {
        if (text.Length > MaxLength) return RpcResult<PeeringToken>.Fail($"peering token is longer than {MaxLength} characters");
        if (!JsonBase64.TryDecode(text, out byte[] json, out string error))
            return RpcResult<PeeringToken>.Fail($"failed to decode token: {error}");
        if (!JsonInput.TryParse(json, out JsonElement root, out error))
            return RpcResult<PeeringToken>.Fail($"{error}: the token is incomplete, or not a peering token");
        var fields = new JsonFields(root, "structs.PeeringToken");
        PeeringToken token = RecordInput.PeeringToken(fields);
        return (fields.Finish() ?? Check(token)) is { } invalid ? RpcResult<PeeringToken>.Fail(invalid) : token;
    }

    /// <summary>Returns the error for the first address that is not a host with a port, or null.</summary>
    public static string? CheckAddresses(IReadOnlyList<string>? addresses) =>
        addresses?.FirstOrDefault(static address => PeerServerAddress.Split(address, out _, out _) is not null) is { } invalid
            ? $"{invalid} is not a valid peering server address: expected HOST:PORT" : null;

    private static string? Check(PeeringToken token) => token switch
    {
        _ when token.Roots?.Select(CheckRoot).FirstOrDefault(static error => error is not null) is { } error => error,
        { ServerAddresses: null or [], ManualServerAddresses: null or [] } => "peering token server addresses value is empty",
        _ when (CheckAddresses(token.ServerAddresses) ?? CheckAddresses(token.ManualServerAddresses)) is { } error => error,
        { ServerName: "" } => "peering token server name value is empty",
        { PeerId: "" } => "peering token peer ID value is empty",
        { Roots: null or [] } => "peering token CA value is empty: a peering without TLS is not supported",
        _ => null,
    };

    private static string? CheckRoot(string pem)
    {
        try
        {
            CertificateText.Read(pem).Dispose();
            return null;
        }
        catch (CertificateException ex)
        {
            return $"peering token invalid CA: {ex.Message}";
        }
    }
}
