using System.Text.Json;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Connect;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Replays CA requests recorded from a Consul server.</summary>
public sealed class CaConversationTests
{
    [Theory]
    [InlineData("http-ca", 33)]
    [InlineData("http-ca-rotation", 18)]
    public async Task Responses_match_Consul(string file, int count)
    {
        await using TestServer server = await TestServer.StartAsync();
        CertificateAuthority ca = await CaTests.StartAsync(server);
        using SigningKey key = SigningKey.Create();
        string secret = JsonEncodedText.Encode(key.Export().TrimEnd()).ToString();
        int requestCount = 0;
        foreach (MeshExchange recorded in MeshExchange.Read(file).Select(each => file == "http-ca-rotation" ? WithDefaultKeyType(each) : each))
        {
            byte[]? body = recorded.Body is null
                ? null : System.Text.Encoding.UTF8.GetBytes(recorded.Body.Replace("(EC PRIVATE KEY left out)", secret, StringComparison.Ordinal));
            Reply reply = await server.SendAsync(new HttpMethod(recorded.Method), recorded.Target, body);
            string location = $"{recorded.Location} {recorded.Method} {recorded.Target}: ";
            Assert.Equal($"{location}{recorded.Status} {MeshResponse.Constant(recorded.Response)}", $"{location}{reply.Status} {MeshResponse.Constant(reply.Body)}");
            requestCount++;
        }

        Assert.Equal(count, requestCount);
        await ca.StopAsync();
    }

    /// <summary>Consul 1.10 ignores a new key type, which rotates the root here.</summary>
    private static MeshExchange WithDefaultKeyType(MeshExchange recorded)
    {
        return recorded with { Body = recorded.Body is null ? null : Replace(recorded.Body), Response = Replace(recorded.Response) };

        static string Replace(string json) => json
            .Replace("\"PrivateKeyType\":\"rsa\"", "\"PrivateKeyType\":\"ec\"", StringComparison.Ordinal)
            .Replace("\"PrivateKeyBits\":2048", "\"PrivateKeyBits\":256", StringComparison.Ordinal);
    }
}
