using System.Text;
using System.Text.Json.Nodes;

namespace Consul.Fast.Extensions.Tests;

/// <summary>Starts the binary under test, and calls its API with the management token, without the library.</summary>
internal static class TestAgents
{
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });

    public static Task<TestAgent> StartAsync(TestAgentOptions? options = null) =>
        TestAgent.StartAsync((options ?? new()) with { Program = ProgramFile.FullPath });

    public static void Connect(this TestAgent agent, ConsulAgentOptions options) =>
        (options.Address, options.Token) = (agent.Address.OriginalString, agent.Token);

    public static async Task<JsonNode> GetAsync(this TestAgent agent, string path) =>
        JsonNode.Parse(await agent.SendAsync(HttpMethod.Get, path))!;

    /// <param name="body">A string is sent as it is, anything else as JSON.</param>
    public static Task<byte[]> PutAsync(this TestAgent agent, string path, object? body = null) =>
        agent.SendAsync(HttpMethod.Put, path, body switch
        {
            null => null,
            string text => new StringContent(text),
            byte[] bytes => new ByteArrayContent(bytes),
            _ => JsonContent.Create(body),
        });

    public static async Task<byte[]> SendAsync(this TestAgent agent, HttpMethod method, string path, HttpContent? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(agent.Address, $"/v1/{path}")) { Content = body };
        if (agent.Token is not null) request.Headers.Add("X-Consul-Token", agent.Token);
        using HttpResponseMessage response = await s_http.SendAsync(request);
        byte[] result = await response.Content.ReadAsByteArrayAsync();
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {response.StatusCode} {Encoding.UTF8.GetString(result)}");
        return result;
    }

    public static async Task<(string Accessor, string Secret)> CreateTokenAsync(this TestAgent agent, string rules)
    {
        string name = Guid.NewGuid().ToString("N");
        await agent.PutAsync("acl/policy", new { Name = name, Rules = rules });
        JsonNode token = JsonNode.Parse(await agent.PutAsync("acl/token", new { Policies = new[] { new { Name = name } } }))!;
        return ((string)token["AccessorID"]!, (string)token["SecretID"]!);
    }

    /// <summary>Registers a passing instance of <c>web</c>, whose check has the instance's ID, and waits until it is in the catalog.</summary>
    public static async Task RegisterWebAsync(this TestAgent agent, string id, int port, string address = "", string[]? tags = null)
    {
        var check = new { CheckID = id, TTL = "1h", Status = "passing" };
        await agent.PutAsync("agent/service/register", new { ID = id, Name = "web", Address = address, Port = port, Tags = tags, Check = check });
        await Until.True(async () => (await agent.GetAsync("health/checks/web")).AsArray().Any(each => (string?)each!["CheckID"] == id));
    }
}
