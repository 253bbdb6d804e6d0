using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State.Downgrade;
using static Consul.Fast.Daemon.Tests.Newer.NewerRecording;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>Every way to read a Consul snapshot names what will stop working.</summary>
public sealed class NewerSnapshotTests : IDisposable
{
    private const string CaError = "the CA could not sign certificates, so the mesh would fail as they expire: its provider \"aws-pca\"";
    private const string Unsupported = "has EnvoyExtensions, which are not supported";

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Saves a snapshot whose CA provider is not supported. It counts as Consul's, because it has no cluster ID.</summary>
    internal static async Task<string> SaveAwsPcaSnapshotAsync(string folder)
    {
        await using TestServer server = await TestServer.StartAsync();
        await server.Commands.ProposeAsync(new CARequest { Op = CARequest.SetConfig, Configuration = new() { Provider = "aws-pca" } });
        string path = Path.Combine(folder, "aws-pca.snap");
        await File.WriteAllBytesAsync(path, await server.Http.Client.GetByteArrayAsync("/v1/snapshot"));
        return path;
    }

    [Fact]
    public async Task Vault_CA_is_restored_unless_its_auth_method_is_unsupported()
    {
        CliRun run = await CliRun.Create("snapshot", "verify", GetPath("vault-ca.snap"));
        Assert.Equal((0, ""), (run.Exit, run.Error));

        var compatibility = new SnapshotCompatibility();
        compatibility.Observe(new CAConfiguration
        {
            Provider = "vault",
            Config = new FreeMap(
            [
                new("Address", "https://vault.test"), new("RootPKIPath", "r"), new("IntermediatePKIPath", "i"),
                new("AuthMethod", new FreeMap([new("Type", "aws")])),
            ]),
        });
        Assert.Contains("auth method \"aws\" is not supported", compatibility.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_names_what_stops_working()
    {
        CliRun run = await CliRun.Create("snapshot", "verify", GetPath("full.snap"));
        Assert.Equal((2, ""), (run.Exit, run.Error));
        Assert.Contains(Unsupported, run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Snapshot_of_a_cluster_that_moved_back_to_Consul_is_a_migration_again()
    {
        string path = GetPath("moved-back.snap");
        CliRun run = await CliRun.Create("snapshot", "verify", path);
        Assert.Equal((2, ""), (run.Exit, run.Error));
        Assert.Contains(Unsupported, run.Out, StringComparison.Ordinal);
        Assert.False(await PausesPeeringsAsync());

        // The same content is a backup once Consul.Fast has saved it.
        await using TestServer server = await TestServer.StartAsync();
        Assert.Equal(200, (await server.PutAsync("/v1/snapshot", await File.ReadAllBytesAsync(path))).Status);
        await server.Commands.ProposeAsync(
            new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.ClusterId, "a") });
        path = Path.Combine(_folder, "backup.snap");
        await File.WriteAllBytesAsync(path, await server.Http.Client.GetByteArrayAsync("/v1/snapshot"));
        Assert.True(await PausesPeeringsAsync());

        async Task<bool> PausesPeeringsAsync()
        {
            using InitialSnapshot snapshot =
                await InitialSnapshot.OpenAsync(path, _folder, maxStateLevel: null, resumesPeerings: false, CancellationToken.None);
            Assert.True(snapshot.UsesPeering);
            return snapshot.Warnings.Any(warning => warning.Contains("its peerings are paused", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Verify_fails_if_the_CA_could_not_sign()
    {
        CliRun run = await CliRun.Create("snapshot", "verify", await SaveAwsPcaSnapshotAsync(_folder));
        Assert.Equal(1, run.Exit);
        Assert.Contains(CaError, run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("can be restored", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_at_start_names_what_stops_working_and_fails_if_the_CA_could_not_sign()
    {
        using InitialSnapshot snapshot = await OpenAsync(GetPath("full.snap"));
        Assert.Contains(Unsupported, string.Join('\n', snapshot.Warnings), StringComparison.Ordinal);
        Assert.True(snapshot.UsesMesh && snapshot.UsesPeering);
        var error = await Assert.ThrowsAsync<ConfigException>(async () => await OpenAsync(await SaveAwsPcaSnapshotAsync(_folder)));
        Assert.Contains(CaError, error.Message, StringComparison.Ordinal);

        static Task<InitialSnapshot> OpenAsync(string path) =>
            InitialSnapshot.OpenAsync(path, Path.GetTempPath(), maxStateLevel: null, resumesPeerings: false, CancellationToken.None);
    }

    [Fact]
    public async Task Restore_at_start_omits_the_peerings_that_max_state_level_excludes()
    {
        using InitialSnapshot snapshot =
            await InitialSnapshot.OpenAsync(GetPath("full.snap"), Path.GetTempPath(), maxStateLevel: 1, resumesPeerings: false, CancellationToken.None);
        Assert.Equal((1, false), (snapshot.Content.Level, snapshot.UsesPeering));
        Assert.Contains("the snapshot is restored without its peerings: max_state_level is 1", snapshot.Warnings);
    }

    [Theory]
    [InlineData("full.snap", Unsupported)]
    [InlineData(null, CaError)]
    public async Task Restore_into_a_running_cluster_warns(string? name, string warning)
    {
        string path = name is null ? await SaveAwsPcaSnapshotAsync(_folder) : GetPath(name);
        await using TestServer server = await TestServer.StartAsync();
        Reply response = await server.PutAsync("/v1/snapshot", await File.ReadAllBytesAsync(path));
        Assert.Equal(200, response.Status);
        Assert.Contains(warning, response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Peerings_are_restored_only_if_every_server_can_apply_them()
    {
        await using TestServer server = await TestServer.StartAsync();
        byte[] snapshot = await File.ReadAllBytesAsync(GetPath("full.snap"));
        var current = server.FindLevelTags;
        server.FindLevelTags = id => current(id)! with { Level = 2 };
        Reply partial = await server.PutAsync("/v1/snapshot", snapshot);
        Assert.Equal((200, 1, 0), (partial.Status, server.Store.Current.Level, server.Store.Current.PeeringCount));
        Assert.Contains("restored without its peerings: cluster peerings", partial.Body, StringComparison.Ordinal);
        Assert.Empty(server.Store.Current.ImportingPeers(null));
        server.FindLevelTags = current;
        Reply response = await server.PutAsync("/v1/snapshot", snapshot);
        Assert.Equal((200, 3, 1), (response.Status, server.Store.Current.Level, server.Store.Current.PeeringCount));
        Assert.Equal(["other"], server.Store.Current.ImportingPeers(null));
        Assert.Equal(!server.Config.Connect.PeeringEnabled, response.Body.Contains(SnapshotCompatibility.PeeringDisabled, StringComparison.Ordinal));
    }

    [Fact]
    public void Backup_of_a_Consul_Fast_cluster_never_loses_its_peerings()
    {
        var compatibility = new SnapshotCompatibility();
        var content = new SnapshotLevel(ClusterPeering.Feature, ClusterPeering.Feature, Replicated: default);
        Assert.True(compatibility.MayOmitPeerings(content));
        compatibility.Observe(new SystemMetadataEntry(SystemMetadataEntry.ClusterId, "a"));
        Assert.False(compatibility.MayOmitPeerings(content));
    }

    [Fact]
    public void Backup_of_a_Consul_Fast_cluster_can_always_be_restored()
    {
        var compatibility = new SnapshotCompatibility();
        compatibility.Observe(new CAConfiguration { Provider = "aws-pca" });
        compatibility.Observe(new AclAuthMethod { Name = "sso", Type = "oidc" });
        compatibility.Observe(new SystemMetadataEntry(SystemMetadataEntry.ClusterId, "a"));
        Assert.Null(compatibility.Error);
        Assert.StartsWith(CaError, Assert.Single(compatibility.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("aws-iam")]
    [InlineData("oidc", "logins with auth method \"m\" will fail, because its type oidc is not supported")]
    public void Only_an_auth_method_of_an_unsupported_type_is_named(string type, params string[] warnings)
    {
        var compatibility = new SnapshotCompatibility();
        compatibility.Observe(new AclAuthMethod { Name = "m", Type = type });
        Assert.Equal(warnings, compatibility.Warnings);
    }
}
