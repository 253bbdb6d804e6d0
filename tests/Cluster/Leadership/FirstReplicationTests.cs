using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests;

/// <summary>Tests what happens to the objects of a datacenter that becomes a secondary.</summary>
public sealed class FirstReplicationTests
{
    private const string Management = "11111111-1111-1111-1111-111111111111";
    private const string Accessor = "22222222-2222-2222-2222-222222222222";
    private const string Secret = "33333333-3333-3333-3333-333333333333";
    private const string Token = $$"""{"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}"}""";
    private const string Intentions = """{"Kind":"service-intentions","Name":"payments","Sources":[{"Name":"*","Action":"deny"}]}""";
    private const string Warning = "deletes or overwrites this datacenter's own objects";

    private static readonly string[] s_flags =
    [
        "-hcl=connect { enabled = true }",
        $$"""
            -hcl=acl { enabled = true enable_token_replication = true
              tokens { initial_management = "{{Management}}" default = "{{Management}}" replication = "{{Management}}" } }
            """,
    ];

    [Fact]
    public Task Own_objects_are_saved_and_named_before_they_are_replaced() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        (ClusterAgent primary, ClusterAgent second) = await StartApartAsync(cluster);
        (await primary.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""")).Expect(200);
        (await second.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"grpc"}""")).Expect(200);
        (await second.Api.Put("/v1/acl/policy", """{"Name":"own-policy"}""")).Expect(200);
        (await second.Api.Put("/v1/acl/role", """{"Name":"own-role"}""")).Expect(200);
        File.WriteAllText(GetBackupDirectory(second), "");

        // The protection must outlast a restart, although the datacenter has other replicas by then.
        await RestartAsync(cluster, second, primary: "dc1");
        await cluster.UntilAsync(() => Task.FromResult(second.Server.Store.Current.FederationStates(null).Value.Count == 2), "replicas");
        await RestartAsync(cluster, second, primary: "dc1");
        await cluster.Delay(TimeSpan.FromSeconds(15));
        Assert.Contains("nothing is deleted or overwritten yet", (await second.Api.Get("/v1/acl/replication")).Text);
        Assert.True(HasToken(second) && HasIntentions(second));
        Assert.DoesNotContain(Warning, second.Log);

        File.Delete(GetBackupDirectory(second));
        await cluster.UntilLoggedAsync(second, Warning, times: 4);
        await cluster.UntilAsync(() => Task.FromResult(!HasToken(second) && !HasIntentions(second)), "the deletions");
        string snapshot = Assert.Single(Directory.GetFiles(GetBackupDirectory(second)));
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(snapshot));
        string[] named = [snapshot, "service-intentions \"payments\"", "service-defaults \"web\"", "own-policy", "own-role", Accessor];
        Assert.All(named, name => Assert.Contains(name, second.Log));
        Assert.DoesNotContain(Secret, second.Log);
        Assert.DoesNotContain(Management, second.Log);

        await RestartAsync(cluster, second, primary: "dc2");
        (await second.Http.PutAsync(new Uri("/v1/snapshot", UriKind.Relative), new ByteArrayContent(File.ReadAllBytes(snapshot))))
            .EnsureSuccessStatusCode();
        Assert.True(HasToken(second) && HasIntentions(second));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Established_secondary_deletes_without_a_snapshot(bool isUpgraded) => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        (ClusterAgent primary, ClusterAgent second) = await StartApartAsync(cluster);
        await RestartAsync(cluster, second, primary: "dc1");
        await cluster.UntilAsync(() => Task.FromResult(!HasToken(second) && !HasIntentions(second)), "the first round");
        await CreateObjectsAsync(primary);
        await cluster.UntilAsync(() => Task.FromResult(HasToken(second) && HasIntentions(second)), "the replicas");
        await cluster.UntilAsync(() => Task.FromResult(second.Server.Store.Current.FederationStates(null).Value.Count == 2), "the states");
        var record = new SystemMetadataEntry(SystemMetadataEntry.ReplicationSource, "");
        if (isUpgraded)
            Assert.Null(await second.ApplyAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Delete, Entry = record }));
        await second.StopAsync();
        Directory.Delete(GetBackupDirectory(second), recursive: true);

        (await primary.Api.Delete($"/v1/acl/token/{Accessor}")).Expect(200);
        (await primary.Api.Delete("/v1/config/service-intentions/payments")).Expect(200);
        await second.StartAsync();

        await cluster.PutAsync(second, "key", "value");
        await cluster.UntilAsync(() => Task.FromResult(!HasToken(second) && !HasIntentions(second)), "the deletions");
        Assert.False(Directory.Exists(GetBackupDirectory(second)));
    });

    [Fact]
    public Task Promoted_secondary_is_protected_again_and_retains_three_snapshots() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        (_, ClusterAgent second) = await StartApartAsync(cluster);
        List<string> saved = [];
        for (int i = 0; i < 4; i++)
        {
            await RestartAsync(cluster, second, primary: "dc1");
            await cluster.UntilAsync(() => Task.FromResult(!HasToken(second) && !HasIntentions(second)), "the deletions");
            await cluster.UntilAsync(
                () => Task.FromResult(second.Server.Store.Current.AclTokenBySecret(Management, null).Value is not null),
                "the primary's management token");
            saved.Add(Assert.Single(Directory.GetFiles(GetBackupDirectory(second)).Except(saved)));
            await RestartAsync(cluster, second, primary: "dc2");
            await CreateObjectsAsync(second);
        }

        Assert.Equal([saved[0], saved[2], saved[3]], Directory.GetFiles(GetBackupDirectory(second)).Order(StringComparer.Ordinal));
    });

    /// <summary>Starts two datacenters in one WAN pool, each its own primary. Only the second one has a token and intentions.</summary>
    private static async Task<(ClusterAgent Primary, ClusterAgent Second)> StartApartAsync(VirtualCluster cluster)
    {
        ClusterAgent primary = (await cluster.StartServersAsync(1, s_flags))[0];
        string[] flags = [.. s_flags, "-datacenter=dc2", $"-retry-join-wan={primary.Address}"];
        ClusterAgent second = (await cluster.StartServersAsync(1, flags))[0];
        await CreateObjectsAsync(second);
        return (primary, second);
    }

    private static async Task CreateObjectsAsync(ClusterAgent server)
    {
        (await server.Api.Put("/v1/acl/token", Token)).Expect(200);
        (await server.Api.Put("/v1/config", Intentions)).Expect(200);
    }

    private static async Task RestartAsync(VirtualCluster cluster, ClusterAgent server, string primary)
    {
        await server.StopAsync();
        server.Flags.Add($"-hcl=primary_datacenter = \"{primary}\"");
        await server.StartAsync();
        await cluster.PutAsync(server, "key", "value");
    }

    private static string GetBackupDirectory(ClusterAgent server) => Path.Combine(server.DataDirectory, "before-federation");

    private static bool HasToken(ClusterAgent server) => server.Server.Store.Current.AclTokenBySecret(Secret, null).Value is not null;

    private static bool HasIntentions(ClusterAgent server) =>
        server.Server.Store.Current.ConfigEntry("service-intentions", "payments", null).Value is not null;
}
