using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>A parsed JSON Web Token in compact serialization. Its contents are untrusted until the signature is verified.</summary>
internal sealed class SignedToken
{
    private const string Library = "square/go-jose: ";

    /// <summary>The <c>alg</c> header, such as <c>RS256</c>.</summary>
    public string Algorithm { get; private init; } = "";

    /// <summary>The <c>kid</c> header. If empty, any key may have signed the token.</summary>
    public string KeyId { get; private init; } = "";

    /// <summary>Whether the token has a <c>crit</c> header, which requires extensions. No extensions are supported.</summary>
    public bool HasExtensions { get; private init; }

    /// <summary>The signing input: the encoded header and payload.</summary>
    public byte[] Signed { get; private init; } = [];

    public byte[] Payload { get; private init; } = [];

    public byte[] Signature { get; private init; } = [];

    /// <summary>Parses a token. On failure, returns null and sets the error message.</summary>
    public static SignedToken? Parse(string text, out string error)
    {
        text = string.Concat(text.Where(static c => !char.IsWhiteSpace(c)));
        string[] parts = text.Split('.');
        if (parts.Length != 3)
        {
            error = Library + "compact JWS format must have three parts";
            return null;
        }

        if (!TryDecode(parts[0], out byte[] head, out error) || !TryDecode(parts[1], out byte[] payload, out error)
            || !TryDecode(parts[2], out byte[] signature, out error) || !JsonInput.TryParse(head, out JsonElement header, out error))
        {
            return null;
        }

        var fields = new JsonFields(header, "jose.rawHeader").Lenient();
        var token = new SignedToken
        {
            Algorithm = fields.String("alg"),
            KeyId = fields.String("kid"),
            HasExtensions = fields.Has("crit"),
            Signed = Encoding.ASCII.GetBytes($"{parts[0]}.{parts[1]}"),
            Payload = payload,
            Signature = signature,
        };
        error = fields.Finish() ?? "";
        return error.Length == 0 ? token : null;
    }

    private static bool TryDecode(string part, out byte[] bytes, out string error)
    {
        bytes = new byte[Base64Url.GetMaxDecodedLength(part.Length)];
        bool isGood = Base64Url.DecodeFromChars(part, bytes, out int read, out int written) == OperationStatus.Done && !part.EndsWith('=');
        bytes = bytes[..written];
        error = isGood ? "" : $"illegal base64 data at input byte {read}";
        return isGood;
    }
}
