using System.Text.Json;

namespace Consul.Fast.Browser.Tests;

/// <summary>An action on many keys is whole, or says exactly what it did and can be undone.</summary>
[Collection(StageCollection.Name)]
public sealed class BulkTests(Stage stage, GuardedStage guarded) : IClassFixture<GuardedStage>
{
    [BrowserFact]
    public async Task Value_too_large_for_a_transaction_survives_undo_and_import()
    {
        string big = new('x', 400 * 1024);
        await stage.Keys(("sizes/a", "first"), ("sizes/big", big), ("sizes/z", "last"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/sizes/");
        tab.Expected = "Failed to load resource";
        await tab.SelectAsync("a", "big", "z");
        await tab.Click("Export");
        await tab.Sees("Exported 3 keys");
        await tab.Click("Delete");
        await tab.Click("Cancel");
        await tab.Until("!document.querySelector('dialog')", "the dialog to close");
        await tab.Sees("3 selected");
        await tab.Click("Delete");
        await tab.ConfirmDeletionAsync(3);
        await tab.Sees("Deleted 3 keys");
        await tab.SeesNot("selected");
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal((3, big), (await stage.Agent.CountAsync("sizes/"), await stage.Agent.ReadAsync("sizes/big")));

        (await stage.Agent.Api.Delete("/v1/kv/sizes/?recurse")).Expect(200);
        await tab.ImportAsync(await tab.EvaluateAsync<string>("exported"));
        await tab.Click("Import new keys");
        await tab.Sees("Imported 3 keys");
        Assert.Equal((3, big), (await stage.Agent.CountAsync("sizes/"), await stage.Agent.ReadAsync("sizes/big")));
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal(0, await stage.Agent.CountAsync("sizes/"));
    }

    [BrowserFact]
    public async Task Export_and_import_retain_a_TTL()
    {
        await stage.Keys(("expiring/name", "1"));
        (await stage.Agent.Api.Put("/v1/kv/expiring/lease?ttl=1h", "2")).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/kv/expiring/");
        tab.Expected = "Failed to load resource";
        await tab.SelectAsync("lease", "name");
        await tab.Click("Export");
        await tab.Sees("Exported 2 keys");
        string export = await tab.EvaluateAsync<string>("exported");
        Assert.Equal((await stage.Agent.Run("kv", "export", "expiring/")).Out, export);

        await tab.Click("Delete");
        await tab.ConfirmDeletionAsync(2);
        await tab.Sees("Deleted 2 keys");
        await tab.ImportAsync(export);
        await tab.Click("Import new keys");
        await tab.Sees("Imported 2 keys");
        JsonElement entries = (await stage.Agent.Api.Get("/v1/kv/expiring/?recurse")).Json;
        Assert.Equal(("1h0m0s", false), (entries[0].GetProperty("TTL").GetString(), entries[1].TryGetProperty("TTL", out _)));
    }

    [BrowserFact]
    public async Task Undo_restores_the_keys_that_no_other_client_wrote()
    {
        await stage.Keys(("partly/a", "1"), ("partly/b", "2"), ("partly/c", "3"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/partly/");
        tab.Expected = "Failed to load resource";
        await tab.SelectAsync("a", "b", "c");
        await tab.Click("Delete");
        await tab.ConfirmDeletionAsync(3);
        await tab.Sees("Deleted 3 keys");
        await stage.Keys(("partly/b", "theirs"));
        await tab.Click("Undo");
        await tab.Sees("Undone for 2 of 3 keys. Another client changed partly/b.");
        Assert.Equal((3, "theirs"), (await stage.Agent.CountAsync("partly/"), await stage.Agent.ReadAsync("partly/b")));
        (await stage.Agent.Api.Delete("/v1/kv/partly/b")).Expect(200);
        await tab.Click("Undo");
        await tab.SeesNot("Undone for");
        await tab.Sees("Undone");
        Assert.Equal("2", await stage.Agent.ReadAsync("partly/b"));
    }

    [BrowserFact]
    public async Task Import_of_many_separate_keys_queues_few_requests()
    {
        await using Tab tab = await stage.OpenAsync("dc1/kv/");
        await tab.Run("""
            {
                const send = fetch;
                let open = window.mostOpen = 0;
                window.fetch = (url, options) => {
                    window.mostOpen = Math.max(window.mostOpen, ++open);
                    return send(url, options).finally(() => open--);
                };
            }
            """);
        await tab.ImportAsync(JsonSerializer.Serialize(Enumerable.Range(0, 200).Select(static n => new { key = $"lone{n}", value = "" })));
        await tab.Sees("200 keys would be created");
        Assert.InRange(await tab.EvaluateAsync<int>("mostOpen"), 32, 50);
        await tab.Click("Cancel");
    }

    [BrowserFact]
    public async Task Missing_permission_deletes_nothing_and_an_import_counts_what_it_wrote()
    {
        await guarded.Agent.FillAsync("mixed/open/", 100, GuardedStage.Master);
        await guarded.Agent.FillAsync("mixed/sealed/", 3, GuardedStage.Master);
        JsonElement token = await guarded.CreateTokenAsync(
            "mixed", """key_prefix "" { policy = "write" } key_prefix "mixed/sealed/" { policy = "read" }""");
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, token.GetProperty("SecretID").GetString()!);
        tab.Expected = "Failed to load resource";
        await tab.Click("Keys");
        await tab.SelectAsync("mixed/");
        await tab.Click("Delete");
        await tab.ConfirmDeletionAsync(103, "mixed/");
        await tab.Sees("Nothing was deleted. Your token lacks key:write on some keys under \"mixed/\".");
        Assert.Equal(103, await guarded.Agent.CountAsync("mixed/", GuardedStage.Master));

        (await guarded.Agent.Api.Delete($"/v1/kv/mixed/?recurse&token={GuardedStage.Master}")).Expect(200);
        await tab.Click("Done");
        await tab.ImportAsync(await tab.EvaluateAsync<string>("exported"));
        await tab.Click("Import new keys");
        await tab.Sees("Imported 64 of 103 keys.");
        Assert.Equal(64, await guarded.Agent.CountAsync("mixed/", GuardedStage.Master));
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal(0, await guarded.Agent.CountAsync("mixed/", GuardedStage.Master));
    }

    [BrowserFact]
    public async Task Large_folder_is_deleted_in_one_write_that_the_history_restores()
    {
        (await stage.Agent.Api.Put("/v1/operator/kv-history/hundred/")).Expect(200);
        await stage.Agent.FillAsync("hundred/app/", 100);
        await using Tab tab = await stage.OpenAsync("dc1/kv/hundred/");
        await tab.SelectAsync("app/");
        await tab.Click("Delete");
        await tab.ConfirmDeletionAsync(100, "hundred/app/");
        await tab.Click("Folder history");
        await tab.Click("Review: Deleted 100\u00a0keys in hundred/app/");
        await tab.Click("Restore 100\u00a0keys");
        await tab.Sees("Restored hundred/app/: 100 keys");
        Assert.Equal(100, await stage.Agent.CountAsync("hundred/"));
    }

    [BrowserFact]
    public async Task All_keys_of_a_large_folder_are_deleted_in_one_write_if_each_is_selected()
    {
        (await stage.Agent.Api.Put("/v1/operator/kv-history/each/")).Expect(200);
        await stage.Agent.FillAsync("each/app/", 70);
        await using Tab tab = await stage.OpenAsync("dc1/kv/each/app/");
        await tab.Resize(1280, 4000);
        await tab.SelectAsync([.. Enumerable.Range(0, 70).Select(static i => $"{i:0000}")]);
        await tab.Click("Delete");
        await tab.ConfirmDeletionAsync(70, "each/app/");
        await tab.Click("Folder history");
        await tab.Sees("Deleted 70\u00a0keys in each/app/");
    }

    [BrowserFact]
    public async Task Deleting_a_large_folder_loses_no_concurrent_write()
    {
        await stage.Agent.FillAsync("racing/app/", 70);
        using Proxy proxy = stage.NewProxy();
        await using Tab tab = await stage.OpenAsync("dc1/kv/racing/", proxy);
        await tab.SelectAsync("app/");
        await tab.Click("Delete");
        await tab.Sees("Delete 70 keys");
        await stage.Keys(("racing/app/0069", "during the dialog"));
        await tab.ConfirmDeletionAsync(70, "racing/app/");
        await tab.Sees("Nothing was deleted. Another client changed racing/app/0069.");
        Assert.Equal(70, await stage.Agent.CountAsync("racing/"));

        await tab.Click("Delete");
        await tab.Sees("Delete 70 keys");
        // The first transaction reads the keys again, and the second deletes them.
        int transactions = 0;
        proxy.Before = request => request.HttpMethod == "PUT" && Interlocked.Increment(ref transactions) == 2
            ? stage.Keys(("racing/app/late", "at the last moment")) : Task.CompletedTask;
        await tab.ConfirmDeletionAsync(70, "racing/app/");
        await tab.Sees("Deleted 71 keys, including racing/app/late");
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal((71, "at the last moment"), (await stage.Agent.CountAsync("racing/"), await stage.Agent.ReadAsync("racing/app/late")));
    }

    [BrowserFact]
    public async Task Folder_with_a_key_of_its_own_name_is_restored_without_its_parent()
    {
        (await stage.Agent.Api.Put("/v1/operator/kv-history/marked/")).Expect(200);
        await stage.Keys(("marked/app/", ""), ("marked/app/port", "80"));
        (await stage.Agent.Api.Delete("/v1/kv/marked/app/?recurse")).Expect(200);
        await stage.Keys(("marked/later", "stays"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/marked/?history");
        await tab.Click("Review: Deleted 2\u00a0keys in marked/app/");
        await tab.Click("Restore 2\u00a0keys");
        await tab.Sees("Restored marked/app/: 2 keys");
        Assert.Equal(3, await stage.Agent.CountAsync("marked/"));
    }

    [BrowserTheory]
    [InlineData("{}")]
    [InlineData("[null]")]
    [InlineData("""[{"key":"a","value":"not Base64!"}]""")]
    [InlineData("""[{"key":"a","flags":-1}]""")]
    [InlineData("""[{"key":"a","ttl":60}]""")]
    public async Task File_that_is_no_export_is_rejected_with_the_expected_format(string text)
    {
        await using Tab tab = await stage.OpenAsync("dc1/kv/");
        await tab.ImportAsync(text);
        await tab.Sees("keys.json is not a KV export. It must be a JSON array");
    }
}
