using System.Text.Json;
using Consul.Fast.Daemon.Mesh;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Connect;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Replays CA requests recorded from a Consul server.</summary>
public sealed class AuthorityConversationTests
{
    [Theory]
    [InlineData("http-ca", 33)]
    [InlineData("http-ca-rotation", 18)]
    public async Task Responses_match_Consul(string file, int count)
    {
        await using TestServer server = await TestServer.StartAsync();
        CertificateAuthority authority = await AuthorityTests.StartAsync(server);
        using SigningKey key = SigningKey.Create();
        string secret = JsonEncodedText.Encode(key.Export().TrimEnd()).ToString();
        int asked = 0;
        foreach (MeshExchange recorded in MeshExchange.Read(file))
        {
            byte[]? body = recorded.Body is null
                ? null : System.Text.Encoding.UTF8.GetBytes(recorded.Body.Replace("(EC PRIVATE KEY left out)", secret, StringComparison.Ordinal));
            Reply reply = await server.SendAsync(new HttpMethod(recorded.Method), recorded.Target, body);
            string place = $"{recorded.Place} {recorded.Method} {recorded.Target}: ";
            Assert.Equal($"{place}{recorded.Status} {MeshAnswer.Constant(recorded.Answer)}", $"{place}{reply.Status} {MeshAnswer.Constant(reply.Body)}");
            asked++;
        }

        Assert.Equal(count, asked);
        await authority.StopAsync();
    }
}
