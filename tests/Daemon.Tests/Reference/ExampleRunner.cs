using System.Buffers.Text;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Tests.Acl;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Sends the requests of the API examples, and creates the objects and tokens that they need (<c>setup.txt</c>).</summary>
internal sealed class ExampleRunner(ExampleAgent agent) : IDisposable
{
    private readonly IReadOnlyList<DataBlock> _setup = DataBlock.Read("setup.txt");
    private readonly Dictionary<string, string> _tokens = [];
    private readonly Dictionary<string, string> _variables = [];
    private readonly ECDsa _signingKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>Creates the initial state. Requests are retried, because the agent may still be starting.</summary>
    public async Task SetUpAsync()
    {
        foreach (string request in _setup.Where(static block => block.Kind == "setup").SelectMany(static block => block.GetAll("send")))
            await ManageAsync(request);
    }

    /// <summary>Prepares an example: runs its <c>before</c> requests, and makes its variables refer to new objects.</summary>
    public async Task PrepareAsync(ApiOperation operation)
    {
        _variables.Clear();
        foreach (string request in operation.Block.GetAll("before")) await ManageAsync(request);
    }

    /// <summary>Sends an example with a token that has only the given permissions.</summary>
    /// <param name="extraQuery">An additional query parameter, such as <c>cached</c>.</param>
    public async Task<ExampleResponse> SendAsync(ApiOperation operation, IEnumerable<string> permissions, string extraQuery = "")
    {
        string target = await ExpandAsync(operation.ExampleTarget);
        if (extraQuery.Length > 0) target += (target.Contains('?', StringComparison.Ordinal) ? "&" : "?") + extraQuery;
        string token = operation.Block["token"] is { Length: > 0 } variable
            ? await ExpandAsync(variable) : await GetTokenAsync(permissions);
        byte[] body = operation.Block["send"] == "@backup.snap"
            ? (await ManageAsync("GET /v1/snapshot")).Body : Encoding.UTF8.GetBytes(await ExpandAsync(operation.Block["send"]));
        return await agent.SendAsync(operation.Method, target, body, token);
    }

    public void Dispose() => _signingKey.Dispose();

    /// <summary>Sends <c>METHOD target body</c> with the management token until it succeeds.</summary>
    private async Task<ExampleResponse> ManageAsync(string request)
    {
        string[] parts = (await ExpandAsync(request)).Split(' ', 3);
        byte[] body = Encoding.UTF8.GetBytes(parts.ElementAtOrDefault(2) ?? "");
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            ExampleResponse response = await agent.SendAsync(parts[0], parts[1], body, ExampleAgent.ManagementToken);
            if (response.Status == 200) return response;
            Assert.True(Stopwatch.GetElapsedTime(start) < Until.Deadline, $"{request}: {response}");
            await Task.Delay(20);
        }
    }

    private async Task<string> GetTokenAsync(IEnumerable<string> permissions)
    {
        string key = string.Join(' ', permissions);
        if (_tokens.TryGetValue(key, out string? known)) return known;
        var token = new JsonObject();
        if (key.Length > 0)
        {
            string name = $"example-{_tokens.Count}";
            await ManageAsync($"PUT /v1/acl/policy {new JsonObject { ["Name"] = name, ["Rules"] = Grant.Rules(key) }.ToJsonString()}");
            token["Policies"] = new JsonArray(new JsonObject { ["Name"] = name });
        }

        return _tokens[key] = GetField(await ManageAsync($"PUT /v1/acl/token {token.ToJsonString()}"), "SecretID");
    }

    private async Task<string> ExpandAsync(string text)
    {
        foreach (string name in ApiPage.Variable().Matches(text).Select(static match => match.Groups[1].Value))
        {
            if (!_variables.ContainsKey(name)) _variables[name] = await CreateValueAsync(name);
        }

        return ApiPage.Variable().Replace(text, match => _variables[match.Groups[1].Value]);
    }

    private async Task<string> CreateValueAsync(string variable)
    {
        if (_setup.SingleOrDefault(block => block.Name == variable) is { } block)
            return GetField(await ManageAsync(block["send"]), block["field"]);
        return variable switch
        {
            "UNIQUE" => Guid.NewGuid().ToString("N"),
            "AGENT_ADDRESS" => agent.Address.ToString(),
            "PUBLIC_KEY" => _signingKey.ExportSubjectPublicKeyInfoPem().Replace("\n", "\\n", StringComparison.Ordinal),
            "JWT" => CreateJwt(),
            _ => throw new InvalidDataException($"setup.txt has no [variable {variable}]"),
        };
    }

    private string CreateJwt()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string claims = new JsonObject { ["sub"] = "build", ["iat"] = now, ["exp"] = now + 3600 }.ToJsonString();
        string signed = $"{Base64Url.EncodeToString("""{"alg":"ES256"}"""u8)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}";
        return $"{signed}.{Base64Url.EncodeToString(_signingKey.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }

    private static string GetField(ExampleResponse response, string name) =>
        JsonElement.Parse(response.Body).GetProperty(name).ToString();
}
