using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Compares the output of the <c>intention</c> commands with output recorded from Consul.</summary>
public sealed partial class IntentionCommandTests
{
    /// <summary>The config entries that existed before the recorded commands ran.</summary>
    private static readonly string[] s_before =
    [
        """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""",
        """{"Kind":"service-intentions","Name":"b","Sources":[{"Name":"a","Action":"allow"}]}""",
        """
        {"Kind":"service-intentions","Name":"web","Sources":[{"Name":"ing","Action":"allow"},{"Name":"*","Action":"deny"},{"Name":"admin",
         "Permissions":[{"Action":"deny","HTTP":{"PathPrefix":"/internal"}},
          {"Action":"allow","HTTP":{"PathExact":"/v1","Methods":["GET"],"Header":[{"Name":"x-t","Present":true}]}}]}]}
        """,
        """
        {"Kind":"service-intentions","Name":"db","Sources":[
         {"Name":"bad","Action":"deny"},{"Name":"web","Action":"allow"},{"Name":"*","Action":"deny"}]}
        """,
        """{"Kind":"service-intentions","Name":"vdb","Sources":[{"Name":"tweb","Action":"allow"}]}""",
        """{"Kind":"service-intentions","Name":"n2","Sources":[{"Name":"n1","Action":"allow"}]}""",
    ];

    [Fact]
    public async Task Output_matches_the_recording()
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.MigrateIntentionsAsync();
        foreach (string entry in s_before) Assert.Equal("true", (await server.PutAsync("/v1/config", entry)).Body.Trim());
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, """{"SourceName":"c5","DestinationName":"c6","Action":"allow"}""");
        var environment = new Dictionary<string, string> { ["CONSUL_HTTP_ADDR"] = server.Http.EndPoint.ToString() };
        var wrong = new List<string>();
        foreach (string line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh/cli-intentions.jsonl")))
        {
            JsonElement recorded = JsonElement.Parse(line);
            string[] args = [.. recorded.GetProperty("args").EnumerateArray().Select(arg => arg.GetString()!.Replace("i.json", file))];
            // The row in `Later` is stripped from the actual output, because the recording created that intention later.
            string expected = Text(recorded, "stdout") + Text(recorded, "stderr") + recorded.GetProperty("exit").GetInt32();
            CliRun run = await CliRun.Create(args, environment);
            string actual = Lasting(run.Out).Replace(Later, "") + Lasting(run.Error) + run.Exit;
            if (actual != expected) wrong.Add($"{string.Join(' ', args)}:\n{actual}\ninstead of\n{expected}");
        }

        File.Delete(file);
        Assert.True(wrong.Count == 0, string.Join("\n\n", wrong));
    }

    private const string Later = "                                      n1      allow   n2           9\n";

    private static string Text(JsonElement recorded, string name) => Lasting(recorded.GetProperty(name).GetString()!);

    private static string Lasting(string text) => IsTransient().Replace(text, "…");

    [GeneratedRegex("""[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\w+day, (?!01-Jan-01)[\w-]+ [\d:]+""")]
    private static partial Regex IsTransient();
}
