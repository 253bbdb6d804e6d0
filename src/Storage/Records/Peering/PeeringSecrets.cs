using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Storage.Records;

/// <summary>The secrets of a peering; each is empty if there is none. Has no JSON form, and its text omits the secrets.</summary>
public sealed record PeeringSecrets
{
    /// <summary>The local ID of the peering.</summary>
    public string PeeringId { get; init; } = "";

    /// <summary>The secret in the acceptor's last token, until a dialer exchanges it.</summary>
    public string Establishment { get; init; } = "";

    /// <summary>The secret that opens the stream.</summary>
    public string Active { get; init; } = "";

    /// <summary>The secret that the acceptor has issued, until the dialer first opens a stream with it.</summary>
    public string Pending { get; init; } = "";

    /// <summary>Compares secrets in constant time. An empty secret matches nothing.</summary>
    public static bool Matches(string stored, string presented) => stored.Length > 0
        && CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(stored.AsSpan()), MemoryMarshal.AsBytes(presented.AsSpan()));

    public override string ToString() => $"secrets of peering {PeeringId}";
}

/// <summary>Consul's PeeringSecrets in protobuf.</summary>
internal static class PeeringSecretsProtobuf
{
    public static void Write(ProtobufWriter writer, PeeringSecrets value)
    {
        writer.WriteText(1, value.PeeringId);
        if (value.Establishment.Length > 0) ProtobufParts.Write(writer, 2, (value.Establishment, ""), ProtobufParts.WriteTwoTexts);
        if (value.Active.Length > 0 || value.Pending.Length > 0)
            ProtobufParts.Write(writer, 3, (value.Active, value.Pending), ProtobufParts.WriteTwoTexts);
    }

    public static PeeringSecrets Read(ref ProtobufReader reader)
    {
        string id = "", establishment = "", active = "", pending = "";
        while (reader.ReadTag() is > 0 and var number)
        {
            if (number == 1) id = reader.ReadText();
            else if (number == 2) (establishment, _) = ProtobufParts.Read(ref reader, ProtobufParts.ReadTwoTexts);
            else if (number == 3) (active, pending) = ProtobufParts.Read(ref reader, ProtobufParts.ReadTwoTexts);
            else reader.Skip();
        }

        return new PeeringSecrets { PeeringId = id, Establishment = establishment, Active = active, Pending = pending };
    }
}
