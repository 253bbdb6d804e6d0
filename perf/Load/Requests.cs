using System.Text;

namespace Consul.Fast.Perf.Load;

/// <summary>Builds raw HTTP requests.</summary>
internal static class Requests
{
    public const string Key = "load/key";

    /// <summary>Sent with each request; empty for none.</summary>
    public static string Token { get; set; } = "";

    public static byte[] Get(string path) => Get(path, Token);

    public static byte[] Get(string path, string token) => Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: load\r\n{Header(token)}\r\n");

    public static byte[] Put(string path, int valueBytes) =>
        [.. Encoding.ASCII.GetBytes($"PUT {path} HTTP/1.1\r\nHost: load\r\n{Header(Token)}Content-Length: {valueBytes}\r\n\r\n"), .. Value(valueBytes)];

    /// <summary>Builds a PUT request with a JSON body.</summary>
    public static byte[] Put(string path, string body) =>
        Encoding.ASCII.GetBytes($"PUT {path} HTTP/1.1\r\nHost: load\r\n{Header(Token)}Content-Length: {body.Length}\r\n\r\n{body}");

    private static string Header(string token) => token.Length == 0 ? "" : $"X-Consul-Token: {token}\r\n";

    /// <summary>Returns incompressible random bytes.</summary>
    public static byte[] Value(int bytes)
    {
        byte[] value = new byte[bytes];
        new Random(bytes).NextBytes(value);
        return value;
    }
}
