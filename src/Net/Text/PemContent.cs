namespace Consul.Fast.Net.Text;

/// <summary>Recognizes the content of a certificate or key file where its path is expected, so that messages can omit it.</summary>
public static class PemContent
{
    private const string Header = "-----BEGIN";

    /// <summary>The header in Base64, as Kubernetes stores a secret.</summary>
    private const string EncodedHeader = "LS0tLS1CRUdJT";

    public static bool IsIn(string text) => text.Contains(Header, StringComparison.Ordinal) || IsEncoded(text);

    public static bool MayHavePrivateKey(string text) => text.Contains("PRIVATE KEY-----", StringComparison.Ordinal) || IsEncoded(text);

    private static bool IsEncoded(string text) => text.StartsWith(EncodedHeader, StringComparison.Ordinal);
}
