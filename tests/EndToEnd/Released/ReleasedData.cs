using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>An unpacked archive of data written by a released version. <c>README.md</c> in this folder describes its files.</summary>
internal sealed class ReleasedData
{
    public const string Level0 = "f12deffd/level0", Level1 = "f12deffd/level1", Level2 = "f12deffd", Level3 = "318918bd";
    public const string Level4 = "c8cdda15", Level5 = "76ed4ae1";

    private const string DefaultAddress = "127.0.39.1", TokenFile = "cluster/admin/management.token";

    /// <summary>The agent's own services and checks return to the catalog shortly after startup.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(20);

    private readonly string _folder = Leftovers.NewFolder("released");
    private readonly string _release;

    /// <param name="release">The name of the archive, optionally followed by a slash and a folder in it.</param>
    public ReleasedData(string release)
    {
        _release = release;
        string[] parts = release.Split('/');
        Extract(parts[0], parts.ElementAtOrDefault(1) ?? "data");
        _folder = Path.Combine([_folder, .. parts[1..]]);
        if (release == "f527340") ExtendCheckTtls();
    }

    /// <summary>The management token; empty if the archive has no ACLs.</summary>
    public string Token
    {
        get => field ?? (File.Exists(GetPath(TokenFile)) ? File.ReadAllText(GetPath(TokenFile)).Trim()
            : File.Exists(GetPath("config.json")) ? (string)Read("config.json")["acl"]!["tokens"]!["master"]! : "");
        set;
    }

    public string GetPath(string name) => Path.Combine(_folder, name);

    public JsonObject Read(string name) => JsonNode.Parse(File.ReadAllText(GetPath(name)))!.AsObject();

    /// <summary>Starts a server with the archive's configuration.</summary>
    /// <param name="directory">The data directory, beside which the configuration is stored; <c>data</c> is the stored one.</param>
    public Task<Agent> StartAsync(string directory, string address = DefaultAddress, params string[] flags)
    {
        string config = Path.Combine(Path.GetDirectoryName(GetPath(directory))!, "config.json");
        return Agent.StartAsync(new AgentOptions
        {
            Server = false,
            DataDir = GetPath(directory),
            Config = File.Exists(config) ? File.ReadAllText(config) : null,
            Flags =
            [
                "-server", "-bootstrap-expect=1", "-node=s1", $"-bind={address}", "-client=127.0.0.1", $"-data-dir={GetPath(directory)}",
                .. flags,
            ],
        });
    }

    /// <summary>Starts an empty server, and restores the archive's snapshot into it, which decides the state level.</summary>
    public async Task<Agent> RestoreAsync(string address = DefaultAddress, params string[] flags)
    {
        Agent agent = await StartAsync("new", address, [AgentOptions.LevelZeroFlag, .. flags]);
        try
        {
            await Until.True(async () => (await GetAsync(agent, "/v1/acl/token/self")).Status == 200, "ACLs are ready");
            AgentResponse restore = await agent.Api.Put(
                $"/v1/snapshot?token={Token}", await File.ReadAllBytesAsync(GetPath("snapshot.snap")));
            string warnings = restore.Expect(200).Text;
            if (Read("facts.json").ContainsKey("/v1/peerings")) Assert.Contains("peerings are paused", warnings, StringComparison.Ordinal);
            else Assert.Equal("", warnings);
            return agent;
        }
        catch
        {
            agent.Dispose();
            throw;
        }
    }

    public Task<AgentResponse> GetAsync(Agent agent, string path) =>
        agent.Api.Get($"{path}{(path.Contains('?') ? '&' : '?')}token={Token}");

    /// <summary>Sends the token in a header, because the URL is a part of the request that an idempotency key identifies.</summary>
    public async Task<AgentResponse> PutAsync(Agent agent, string path, string body = "", string? key = null)
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        content.Headers.Add("X-Consul-Token", Token);
        if (key is not null) content.Headers.Add("Idempotency-Key", key);
        return await agent.Api.Send(HttpMethod.Put, path, content);
    }

    /// <summary>Waits until the key with a short TTL has expired, and deletes the refreshed keys. The recorded responses omit them.</summary>
    /// <param name="source"><c>data</c> or <c>snapshot</c>.</param>
    public async Task AwaitExpiryAsync(Agent agent, string source)
    {
        if (!File.Exists(GetPath("level2.json"))) return;
        TimeSpan left = TimeSpan.FromSeconds((int)Read("level2.json")[source]!["seconds_left"]!);
        await Until.True(async () => (await GetAsync(agent, "/v1/kv/expiring")).Status == 404, "the key expires", left + s_deadline);
        if (!File.Exists(GetPath("level3.json"))) return;
        // Without their stored refreshes, these would have expired first.
        foreach (string key in source == "data" ? ["expiring-snapshot", "expiring-log"] : (string[])["expiring-snapshot"])
            (await GetAsync(agent, $"/v1/kv/{key}")).Expect(200);
        (await agent.Api.Delete($"/v1/kv/expiring?recurse&token={Token}")).Expect(200);
    }

    /// <summary>Waits until the agent gives each recorded response.</summary>
    public async Task AssertResponsesAsync(Agent agent, JsonObject recorded)
    {
        Assert.NotEmpty(recorded);
        foreach ((string path, JsonNode? expected) in recorded)
        {
            string difference = "";
            try
            {
                await Until.True(async () => (difference = await CompareAsync(agent, path, expected)).Length == 0, path, s_deadline);
            }
            catch (TimeoutException)
            {
                Assert.Fail($"{_release}: {difference}");
            }
        }
    }

    /// <summary>Extracts the top-level files and only one folder, because each server's log segment takes 64 MB.</summary>
    private void Extract(string archive, string folder)
    {
        using FileStream file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Released", $"{archive}.tar.gz"));
        using var plain = new GZipStream(file, CompressionMode.Decompress);
        using var reader = new TarReader(plain);
        while (reader.GetNextEntry() is { } entry)
        {
            if (entry.Name.Split('/') is [var top, _, ..] && top != folder) continue;
            if (entry.EntryType == TarEntryType.Directory) Directory.CreateDirectory(GetPath(entry.Name), entry.Mode);
            else entry.ExtractToFile(GetPath(entry.Name), overwrite: false);
        }
    }

    private async Task<string> CompareAsync(Agent agent, string path, JsonNode? expected)
    {
        AgentResponse response = await GetAsync(agent, path);
        if (response.Status != 200) return $"{path}: {response.Status} {response.Text}";
        JsonNode? actual = JsonNode.Parse(response.Text);
        // Only one field of these two responses was recorded.
        if (path == "/v1/agent/self") actual = actual!["Config"]!["NodeID"];
        if (path == "/v1/operator/raft/configuration") actual = actual!["StateLevel"];
        return Compare(expected, actual, path);
    }

    /// <summary>The stored result of a TTL check expires at a fixed time, after which the check would restart as critical.</summary>
    private void ExtendCheckTtls()
    {
        foreach (string file in Directory.GetFiles(GetPath("data/checks/state")))
        {
            JsonNode state = JsonNode.Parse(File.ReadAllText(file))!;
            state["Expires"] = DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds();
            File.WriteAllText(file, state.ToJsonString());
        }
    }

    /// <summary>Returns the first difference, or an empty string if there is none. Additional fields are allowed.</summary>
    public static string Compare(JsonNode? expected, JsonNode? actual, string path)
    {
        switch (expected, actual)
        {
            case (JsonObject old, JsonObject now):
                return old.Where(member => !IsVolatile(old, member.Key)).Select(member => now.ContainsKey(member.Key)
                    ? Compare(member.Value, now[member.Key], $"{path}.{member.Key}")
                    : $"{path}.{member.Key} is gone").FirstOrDefault(static text => text.Length > 0, "");
            case (JsonArray old, JsonArray now) when old.Count == now.Count:
                return old.Select((item, index) => Compare(item, now[index], $"{path}[{index}]"))
                    .FirstOrDefault(static text => text.Length > 0, "");
            default:
                return JsonNode.DeepEquals(expected, actual) ? "" : $"{path}: {expected?.ToJsonString()} became {actual?.ToJsonString()}";
        }
    }

    /// <summary>A health check runs again after a restart, a node reports the version that it runs, and a peering reconnects.</summary>
    private static bool IsVolatile(JsonObject owner, string field) =>
        field is "consul-version" or "StreamStatus" || (owner.ContainsKey("StreamStatus") && field == "State")
        || (owner.ContainsKey("CheckID") && field is "Output" or "CreateIndex" or "ModifyIndex");
}
