using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>Checks that the errors a new operator meets first name the setting or the step that is missing.</summary>
public sealed class RemedyMessageTests : IDisposable
{
    private const string PolicyHeader = "X-Consul-Default-Acl-Policy";
    private const string FilteredHeader = "X-Consul-Results-Filtered-By-ACLs";

    private readonly string _folder = Directory.CreateTempSubdirectory("remedy").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("members", 200, "[]", "node:read")]
    [InlineData("catalog nodes", 200, "[]", "node:read")]
    [InlineData("catalog services", 200, "{}", "service:read")]
    [InlineData("config list -kind=service-defaults", 200, "[]", "service:read")]
    [InlineData("intention list", 200, "[]", "intention:read")]
    [InlineData("kv get -recurse", 404, "", "key:read")]
    [InlineData("kv get -keys", 200, "[]", "key:read")]
    [InlineData("kv export", 404, "", "key:read")]
    [InlineData("rtt a b", 200, "[]", "node:read")]
    public async Task Empty_list_under_default_deny_only_adds_a_hint_to_standard_error(string command, int status, string body, string permission)
    {
        using var open = new StubAgent { Otherwise = (status, body), Headers = { [PolicyHeader] = "allow" } };
        using var closed = new StubAgent { Otherwise = (status, body), Headers = { [PolicyHeader] = "deny" } };
        CliRun plain = await open.Run(command.Split(' '));
        string hint = "No token was given and ACLs deny by default, so results may be hidden. "
            + $"Pass a token that has {permission} with -token or CONSUL_HTTP_TOKEN.\n";
        Assert.Equal(plain with { Error = plain.Error + hint }, await closed.Run(command.Split(' ')));
    }

    [Theory]
    [InlineData("catalog nodes", "true", true)]
    [InlineData("catalog nodes", "false", false)]
    [InlineData("members", "false", true)]
    [InlineData("members -filter=Name==x", "false", false)]
    public async Task Token_is_blamed_only_when_ACLs_certainly_hid_results(string command, string isFiltered, bool hasHint)
    {
        using var agent = new StubAgent { Otherwise = (200, "[]"), Headers = { [PolicyHeader] = "deny", [FilteredHeader] = isFiltered } };
        CliRun run = await agent.Run([.. command.Split(' '), "-token=t"]);
        Assert.Equal(hasHint, run.Error.Contains("ACLs hide results from this token", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("t", "true", 403, 1)]
    [InlineData("t", "false", 403, 0)]
    [InlineData("", "false", 403, 1)]
    [InlineData("", "false", 404, 0)]
    public async Task Empty_export_fails_only_if_ACLs_hide_the_prefix(string token, string isFiltered, int keyStatus, int exit)
    {
        using var agent = new StubAgent { Headers = { [PolicyHeader] = "deny", [FilteredHeader] = isFiltered } };
        foreach (string prefix in (string[])["app/", ""])
        {
            CliRun run = await agent.Respond($"GET /v1/kv/{prefix}-", "", keyStatus).Run("kv", "export", $"-token={token}", prefix);
            Assert.Equal((exit, exit == 0 ? "[]\n" : ""), (run.Exit, run.Out));
        }
    }

    [Fact]
    public async Task Partial_export_is_reported()
    {
        using var agent = new StubAgent { Otherwise = (200, """[{"Key":"a"}]"""), Headers = { [FilteredHeader] = "true" } };
        CliRun run = await agent.Run("kv", "export", "-token=t");
        Assert.Equal(0, run.Exit);
        Assert.StartsWith("ACLs hide results from this token", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Validate_warns_about_missing_certificate_files()
    {
        string file = Path.Combine(_folder, "tls.hcl");
        await File.WriteAllTextAsync(file, $"""
            data_dir = "{_folder}"
            bind_addr = "127.0.0.1"
            cert_file = "{_folder}/no.pem"
            key_file = "{_folder}/no-key.pem"
            """);
        CliRun run = await CliRun.Create("validate", file);
        Assert.Equal((0, "Configuration is valid!\n"), (run.Exit, run.Out));
        Assert.Contains($"open {_folder}/no.pem: no such file or directory (correct cert_file)", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_client_certificate_names_its_flag()
    {
        using var agent = new StubAgent();
        CliRun run = await agent.Run("info", "-client-cert=no.pem", "-client-key=no-key.pem");
        Assert.EndsWith(
            "open no.pem: no such file or directory (correct -client-cert or CONSUL_CLIENT_CERT; the path is relative to the working directory)\n",
            run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Unreadable_file_names_the_user_and_a_directory_does_not()
    {
        var denied = new UnauthorizedAccessException();
        Assert.StartsWith(" (make it readable by ", FileRemedy.Describe(denied, Path.Combine(_folder, "key.pem"), "key_file"), StringComparison.Ordinal);
        Assert.Equal(" (correct key_file)", FileRemedy.Describe(denied, _folder, "key_file"));
    }

    [Theory]
    [InlineData(403, "Permission denied", false, "Restoring requires a token that has acl:write")]
    [InlineData(StubAgent.Broken, "", false, "Restoring requires a token that has acl:write")]
    [InlineData(StubAgent.Broken, "", true, "")]
    [InlineData(500, "failed to decompress snapshot: EOF", true, "Nothing was restored. Check the file with \"snapshot verify\". It must be an archive")]
    public async Task Rejected_restore_names_the_fix(int status, string body, bool isAllowed, string hint)
    {
        string file = Path.Combine(_folder, "backup.snap");
        await File.WriteAllTextAsync(file, "snapshot");
        using StubAgent agent = new StubAgent { Otherwise = (status, body) }
            .Respond("POST /v1/internal/acl/authorize", isAllowed ? """[{"Allow":true}]""" : """[{"Allow":false}]""");
        string[] lines = (await agent.Run("snapshot", "restore", file)).Error.Split('\n');
        Assert.Equal(!isAllowed, lines[0].Contains("Permission denied", StringComparison.Ordinal));
        Assert.StartsWith(hint, lines[1], StringComparison.Ordinal);
    }
}
