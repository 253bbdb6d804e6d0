using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Tags, node metadata and filter expressions reveal nothing about rows that a token may not read.</summary>
public sealed class HiddenRowTests : IAsyncLifetime
{
    private const string FilteredHeader = "X-Consul-Results-Filtered-By-ACLs";

    private GuardedAgent _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _agent = await GuardedAgent.StartAsync();
        await _agent.ManageAsync("PUT", "/v1/catalog/register", """
            {"Node":"hidden","Address":"10.0.0.1","NodeMeta":{"rack":"secret"},
             "Service":{"ID":"web","Service":"db","Tags":["secret"],"Meta":{"owner":"secret"},"Connect":{"Native":true}},
             "Check":{"CheckID":"c","Name":"c","ServiceID":"web","Status":"passing","Output":"secret"}}
            """);
        await _agent.ManageAsync("PUT", "/v1/catalog/register", """
            {"Node":"open","Address":"10.0.0.2","NodeMeta":{"rack":"r1"},"Service":{"Service":"web","Tags":["A","b"]},
             "Check":{"CheckID":"c","Name":"c","ServiceID":"web"}}
            """);
        await _agent.Server.MigrateIntentionsAsync();
        await _agent.ManageAsync(
            "PUT", "/v1/config", """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"secret","Action":"allow"}]}""");
    }

    public async ValueTask DisposeAsync() => await _agent.DisposeAsync();

    [Fact]
    public async Task Correct_and_wrong_guesses_get_the_same_response()
    {
        string[] serviceGuesses =
        [
            "/v1/catalog/services?filter=ServiceMeta.owner==secret", "/v1/catalog/services?node-meta=rack:secret",
            "/v1/catalog/services?filter=NodeMeta.rack==secret",
            "/v1/catalog/service/db?filter=ServiceMeta.owner==secret", "/v1/catalog/service/db?tag=secret",
            "/v1/catalog/service/db?node-meta=rack:secret", "/v1/catalog/service/db?cached&tag=secret",
            "/v1/catalog/connect/db?filter=ServiceMeta.owner==secret",
            "/v1/catalog/node/hidden?filter=Meta.owner==secret", "/v1/catalog/node-services/hidden?filter=Meta.owner==secret",
            "/v1/health/node/hidden?filter=Output==secret", "/v1/health/checks/db?filter=Output==secret",
            "/v1/health/checks/db?node-meta=rack:secret", "/v1/health/state/any?filter=Output==secret",
            "/v1/health/state/any?node-meta=rack:secret", "/v1/health/service/db?filter=Service.Meta.owner==secret",
            "/v1/health/service/db?tag=secret", "/v1/health/service/db?node-meta=rack:secret",
            "/v1/health/connect/db?filter=Checks.Output==secret",
            "/v1/internal/ui/nodes?filter=Checks.Output==secret", "/v1/internal/ui/services?filter=Service.Meta.owner==secret",
            "/v1/internal/ui/nodes?summary&filter=Checks.Output==secret",
        ];
        string[] nodeGuesses = ["/v1/catalog/nodes?filter=Meta.rack==secret", "/v1/catalog/nodes?node-meta=rack:secret"];
        string[] intentionGuesses = ["/v1/connect/intentions?filter=SourceName==secret"];

        await AssertHiddenAsync("node=open:read service=web:read", [.. serviceGuesses, .. nodeGuesses, .. intentionGuesses]);
        await AssertHiddenAsync("node:read service=web:read", serviceGuesses);
        await AssertHiddenAsync("node=open:read service:read", [.. serviceGuesses, .. nodeGuesses]);
    }

    [Theory]
    [InlineData("/v1/catalog/service/web?tag=a&tag=B", true)]
    [InlineData("/v1/catalog/service/web?tag=a&tag=c", false)]
    [InlineData("/v1/health/service/web?tag=a&tag=B", true)]
    [InlineData("/v1/health/service/web?tag=a&tag=c", false)]
    [InlineData("/v1/health/checks/web?node-meta=rack:r1", true)]
    [InlineData("/v1/health/checks/web?node-meta=rack:r2", false)]
    [InlineData("/v1/catalog/services?node-meta=rack:r1", true)]
    [InlineData("/v1/catalog/services?node-meta=rack:r2", false)]
    public async Task Visible_rows_are_narrowed(string target, bool matches)
    {
        Reply reply = await GetAsync(target, "node=open:read service=web:read");
        Assert.Equal((200, matches), (reply.Status, reply.Body.Contains("web", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Header_reports_hidden_rows_whatever_the_filter()
    {
        Assert.Equal("true", (await GetAsync("/v1/catalog/nodes?filter=Node==open", "node=open:read")).Header(FilteredHeader));
        Assert.Null((await GetAsync("/v1/catalog/nodes?filter=Node==open", "node:read")).Header(FilteredHeader));
        await _agent.SecretAsync("", static token => token with { AccessorId = AclToken.AnonymousId, SecretId = AclToken.AnonymousSecret });
        Assert.Null((await _agent.SendAsync("GET", "/v1/catalog/nodes?filter=Node==open", null, null)).Header(FilteredHeader));
    }

    [Fact]
    public async Task Service_list_is_filtered_by_tag_without_node_permissions() =>
        Assert.Equal("""{"db":["secret"]}""", (await GetAsync("/v1/catalog/services?filter=secret+in+ServiceTags", "service:read")).Body);

    [Fact]
    public async Task Filtered_service_list_follows_changes_and_is_not_shared_across_permissions()
    {
        const string Target = "/v1/catalog/services?node-meta=rack:r1";
        const string Restricted = "node=open:read service:read";
        Assert.Equal("""{"web":["A","b"]}""", (await GetAsync(Target, "node:read service:read")).Body);
        Assert.Equal("""{"web":["A","b"]}""", (await GetAsync(Target, Restricted)).Body);

        await _agent.ManageAsync("PUT", "/v1/catalog/register", """{"Node":"hidden","Address":"10.0.0.1","NodeMeta":{"rack":"r1"}}""");

        Reply all = await GetAsync(Target, "node:read service:read"), some = await GetAsync(Target, Restricted);
        Assert.Equal(("""{"db":["secret"],"web":["A","b"]}""", null), (all.Body, all.Header(FilteredHeader)));
        Assert.Equal(("""{"web":["A","b"]}""", "true"), (some.Body, some.Header(FilteredHeader)));
        Assert.Equal("""{"web":["A","b"]}""", (await GetAsync(Target + "&filter=ServiceName==web", "node:read service:read")).Body);
    }

    [Fact]
    public async Task Service_ID_does_not_stand_in_for_the_service_name()
    {
        Assert.DoesNotContain("owner", (await GetAsync("/v1/catalog/node/hidden", "node:read service=web:read")).Body);
        Assert.Contains("owner", (await GetAsync("/v1/catalog/node/hidden", "node:read service=db:read")).Body);
    }

    private static string Describe(Reply reply) =>
        $"{reply.Status} {reply.Header("X-Consul-Index")} {reply.Header(FilteredHeader)} {reply.Body}";

    private async Task AssertHiddenAsync(string grants, string[] guesses)
    {
        foreach (string correct in guesses)
        {
            string wrong = correct.Replace("secret", "other", StringComparison.Ordinal);
            Assert.True(await _agent.ManageAsync("GET", correct) != await _agent.ManageAsync("GET", wrong), $"{correct} matches nothing");
            Assert.Equal((correct, Describe(await GetAsync(wrong, grants))), (correct, Describe(await GetAsync(correct, grants))));
        }
    }

    private async Task<Reply> GetAsync(string target, string grants) =>
        await _agent.SendAsync("GET", target, null, await _agent.SecretAsync(Grant.Rules(grants)));
}
