using System.Text.RegularExpressions;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Normalizes responses so that they can be compared across clusters.</summary>
internal static class MeshResponse
{
    /// <summary>Values that differ on every run: certificates, IDs, timestamps and indexes.</summary>
    private static readonly (Regex Pattern, string Instead)[] s_variable =
    [
        (new Regex(@"(-----BEGIN [^-]+-----[^-]+-----END [^-]+-----(\\n|\n))+"), "…pem"),
        (new Regex("""(?<="PrivateKeyPEM":")[^"]+"""), "…key"),
        (new Regex("""(?<="PrivateKey":")[^"]+"""), "…key"),
        (new Regex("""(?<="SerialNumber":"?)[0-9a-f:]+"""), "…serial"),
        (new Regex("[0-9a-f]{2}(:[0-9a-f]{2}){19,}"), "…id"),
        (new Regex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"), "…cluster"),
        (new Regex(@"\d{4}-\d\d-\d\dT[0-9:.]+Z"), "…time"),
        (new Regex("""(?<="(Create|Modify|PrimaryModify|)Index":)\d+"""), "…index"),
    ];

    public static string Constant(string body)
    {
        foreach ((Regex pattern, string instead) in s_variable) body = pattern.Replace(body, instead);
        // Roots are ordered by their random IDs, so sort them again.
        const string Start = "\"Roots\":[{";
        int start = body.IndexOf(Start, StringComparison.Ordinal) + Start.Length;
        if (start < Start.Length) return body;
        return body[..start] + string.Join("},{", body[start..^"}]}".Length].Split("},{").Order(StringComparer.Ordinal));
    }
}
