using System.Globalization;
using System.Text;

namespace Consul.Fast.Daemon.Grpc.Wire;

/// <summary>The gRPC status codes in use, with their wire values.</summary>
internal enum GrpcCode
{
    Ok = 0,
    Canceled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    NotFound = 5,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    Aborted = 10,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    Unauthenticated = 16,
}

/// <summary>The final status of a gRPC call, sent as two HTTP/2 trailers.</summary>
internal readonly record struct GrpcStatus(GrpcCode Code, string Message)
{
    public const string CodeTrailer = "grpc-status";
    public const string MessageTrailer = "grpc-message";

    public static GrpcStatus Ok { get; } = new(GrpcCode.Ok, "");

    public static GrpcStatus Undecodable { get; } = new(GrpcCode.Internal, "grpc: failed to unmarshal the received message unexpected EOF");

    /// <summary>
    /// Percent-encodes a status message for its trailer. Escapes the percent sign and every byte that is not printable ASCII.
    /// </summary>
    public static string Escape(string message)
    {
        var result = new StringBuilder(message.Length);
        foreach (byte next in Encoding.UTF8.GetBytes(message))
        {
            if (next is >= 0x20 and < 0x7f and not (byte)'%') result.Append((char)next);
            else result.Append(CultureInfo.InvariantCulture, $"%{next:X2}");
        }

        return result.ToString();
    }

    /// <summary>Decodes a percent-encoded status message. A percent sign that does not start a valid escape is left as is.</summary>
    public static string Unescape(string text)
    {
        if (!text.Contains('%', StringComparison.Ordinal)) return text;
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        int length = 0;
        for (int i = 0; i < bytes.Length; i++)
        {
            byte next = bytes[i];
            if (next == '%' && i + 2 < bytes.Length && char.IsAsciiHexDigit((char)bytes[i + 1]) && char.IsAsciiHexDigit((char)bytes[i + 2]))
            {
                next = (byte)((HexValue(bytes[i + 1]) << 4) | HexValue(bytes[i + 2]));
                i += 2;
            }

            bytes[length++] = next;
        }

        return Encoding.UTF8.GetString(bytes, 0, length);
    }

    /// <summary>Formats the status the way grpc-go formats an RPC error.</summary>
    public override string ToString() => $"rpc error: code = {Code} desc = {Message}";

    private static int HexValue(byte digit) => digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10;
}
