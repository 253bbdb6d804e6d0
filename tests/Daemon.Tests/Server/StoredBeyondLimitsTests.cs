using System.Text;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>A Consul leader does not check our limits, so the state machine must apply what exceeds them.</summary>
public sealed class StoredBeyondLimitsTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("${name.full}", 50_000, "", 0, "Template expansion is too large")]
    [InlineData("web", 1, "a{1000}", 300, "expression too large")]
    [InlineData("web", 1, "(n?){1000}x", 1, "Template.Regexp is too expensive")]
    public async Task Template_is_stored_and_fails_only_when_it_runs(string service, int services, string regexp, int regexps, string error)
    {
        var query = new PreparedQuery
        {
            Id = Guid.NewGuid().ToString(),
            Name = new string('n', 50_000),
            Template = new QueryTemplateOptions
            {
                Type = QueryTemplateOptions.NamePrefixMatch,
                Regexp = string.Concat(Enumerable.Repeat(regexp, regexps)),
            },
            Service = new ServiceQuery { Service = string.Concat(Enumerable.Repeat(service, services)) },
        };
        Assert.NotNull(PreparedQueryRules.Check(query));

        await _server.Commands.ProposeAsync(new PreparedQueryRequest { Op = PreparedQueryRequest.Create, Query = query });

        Assert.NotNull(_server.Store.Current.PreparedQuery(query.Id, null).Value);
        Assert.Null(_server.Store.Current.ResolvePreparedQuery(query.Name, "", out string actual));
        Assert.Contains(error, actual, StringComparison.Ordinal);
        Assert.Equal(200, (await _server.DeleteAsync("/v1/query/" + query.Id)).Status);
    }

    [Fact]
    public async Task Long_key_can_be_read_updated_and_deleted_but_not_created()
    {
        string key = new('k', KvLimits.MaxKeyLength + 1);
        var entry = new DirEntry { Key = Encoding.ASCII.GetBytes(key) };
        await _server.Commands.ProposeAsync(new KvsRequest { Op = KvsOp.Set, DirEnt = entry });

        Assert.Equal(200, (await _server.PutAsync("/v1/kv/" + key, "new")).Status);
        Assert.Equal(200, (await _server.GetAsync("/v1/kv/" + key)).Status);
        Assert.Equal(200, (await _server.DeleteAsync("/v1/kv/" + key)).Status);
        Assert.Equal(400, (await _server.PutAsync("/v1/kv/" + key, "new")).Status);
    }
}
