using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>An unpacked archive of data written by a released version. <c>README.md</c> in this folder describes its files.</summary>
internal sealed class ReleasedData
{
    /// <summary>The agent's own services and checks return to the catalog shortly after startup.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(20);

    private readonly string _folder = Leftovers.NewFolder("released");

    /// <param name="commit">The name of the archive.</param>
    public ReleasedData(string commit)
    {
        using FileStream file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Released", $"{commit}.tar.gz"));
        using var plain = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(plain, _folder, overwriteFiles: false);
    }

    /// <summary>The management token; empty if the archive has no ACLs.</summary>
    public string Token => File.Exists(PathOf("config.json")) ? (string)Read("config.json")["acl"]!["tokens"]!["master"]! : "";

    public string PathOf(string name) => Path.Combine(_folder, name);

    public JsonObject Read(string name) => JsonNode.Parse(File.ReadAllText(PathOf(name)))!.AsObject();

    /// <summary>Starts a server with the archive's configuration.</summary>
    /// <param name="directory">The data directory; <c>data</c> is the stored one.</param>
    public Task<Agent> StartAsync(string directory) => Agent.StartAsync(new AgentOptions
    {
        Server = false,
        DataDir = PathOf(directory),
        Config = File.Exists(PathOf("config.json")) ? File.ReadAllText(PathOf("config.json")) : null,
        Flags = ["-server", "-bootstrap-expect=1", "-node=s1", "-bind=127.0.39.1", "-client=127.0.0.1", $"-data-dir={PathOf(directory)}"],
    });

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
                Assert.Fail(difference);
            }
        }
    }

    private async Task<string> CompareAsync(Agent agent, string path, JsonNode? expected)
    {
        Answer response = await agent.Api.Get($"{path}{(path.Contains('?') ? '&' : '?')}token={Token}");
        if (response.Status != 200) return $"{path}: {response.Status} {response.Text}";
        JsonNode? actual = JsonNode.Parse(response.Text);
        // Only the node ID of this response was recorded.
        return Compare(expected, path == "/v1/agent/self" ? actual!["Config"]!["NodeID"] : actual, path);
    }

    /// <summary>Returns the first difference, or an empty string if there is none. Additional fields are allowed.</summary>
    private static string Compare(JsonNode? expected, JsonNode? actual, string place)
    {
        switch (expected, actual)
        {
            case (JsonObject old, JsonObject now):
                return old.Where(member => !IsVolatile(old, member.Key)).Select(member => now.ContainsKey(member.Key)
                    ? Compare(member.Value, now[member.Key], $"{place}.{member.Key}")
                    : $"{place}.{member.Key} is gone").FirstOrDefault(static text => text.Length > 0, "");
            case (JsonArray old, JsonArray now) when old.Count == now.Count:
                return old.Select((item, index) => Compare(item, now[index], $"{place}[{index}]"))
                    .FirstOrDefault(static text => text.Length > 0, "");
            default:
                return JsonNode.DeepEquals(expected, actual) ? "" : $"{place}: {expected?.ToJsonString()} became {actual?.ToJsonString()}";
        }
    }

    /// <summary>A health check runs again after a restart.</summary>
    private static bool IsVolatile(JsonObject owner, string field) =>
        owner.ContainsKey("CheckID") && field is "Output" or "CreateIndex" or "ModifyIndex";
}
