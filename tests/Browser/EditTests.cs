using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>Editing keys in the web UI never loses a write.</summary>
[Collection(StageCollection.Name)]
public sealed class EditTests(Stage stage)
{
    [BrowserFact]
    public async Task Change_is_previewed_before_saving_and_can_be_undone()
    {
        await stage.Keys(("edit/one", "a\nb\nc"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/edit/one/edit");
        await tab.Click("Edit");
        Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('.value .main').disabled"));
        await tab.Type("Text", "a\nB\nc");
        await tab.Sees("Changes to save");
        Assert.Equal(["−b", "+B"], await tab.EvaluateAsync<string[]>("[...document.querySelectorAll('.diff del, .diff ins')].map(each => each.innerText.trim())"));
        await tab.Press("Ctrl+s");
        await tab.Sees("Saved one");
        Assert.Equal("a\nB\nc", await Value("edit/one"));
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal("a\nb\nc", await Value("edit/one"));
    }

    [BrowserFact]
    public async Task Concurrent_change_is_shown_and_not_overwritten()
    {
        await stage.Keys(("edit/two", "old"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/edit/two/edit");
        await tab.Click("Edit");
        await tab.Type("Text", "mine");
        await stage.Keys(("edit/two", "theirs"));
        await tab.Sees("Another client changed this key while you were editing");
        Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('.value .main').disabled"));
        await tab.Click("Compare my text with theirs");
        Assert.Equal(["−theirs", "+mine"], await tab.EvaluateAsync<string[]>("[...document.querySelectorAll('.diff del, .diff ins')].map(each => each.innerText.trim())"));
        await tab.Click("Save");
        await tab.Sees("Saved two");
        // Undo does not overwrite a later write.
        await stage.Keys(("edit/two", "newest"));
        await tab.Click("Undo");
        await tab.Sees("Changed by another client: not undone");
        Assert.Equal("newest", await Value("edit/two"));
        tab.Expected = "409";
    }

    [BrowserFact]
    public async Task Draft_survives_navigation_and_detects_a_concurrent_change()
    {
        await stage.Keys(("edit/three", "old"), ("edit/four", "other"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/edit/three/edit");
        await tab.Click("Edit");
        await tab.Type("Text", "draft");
        await tab.Click("four");
        await tab.Sees("unsaved");
        await tab.Sees("other");
        await tab.Click("Services");
        await stage.Keys(("edit/three", "changed"));
        await tab.Click("Keys");
        await tab.Click("edit/");
        await tab.Click("three");
        await tab.Sees("Another client changed this key while you were editing");
        Assert.Equal("draft", await tab.EvaluateAsync<string>("document.querySelector('textarea').value"));
        await tab.Click("Discard");
        await tab.Sees("changed");
        await tab.SeesNot("unsaved");
    }

    [BrowserFact]
    public async Task New_key_does_not_replace_an_existing_one()
    {
        await stage.Keys(("edit/five", "precious"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/edit/create");
        tab.Expected = "404";
        await tab.Type("key", "five");
        await tab.Click("Enter value");
        await tab.Sees("A key with this name already exists");
        await tab.Click("Discard");
        await tab.Sees("precious");
        await tab.Click("New key");
        await tab.Type("key", "deep/six");
        await tab.Click("Enter value");
        await tab.Type("Text", "fresh");
        await tab.Click("Save");
        await tab.Sees("Created six");
        Assert.Equal("fresh", await Value("edit/deep/six"));
        await tab.Click("Delete");
        await tab.Sees("Deleted six");
        Assert.Equal(404, (await stage.Agent.Api.Get("/v1/kv/edit/deep/six")).Status);
    }

    [BrowserFact]
    public async Task New_key_needs_a_name_that_the_commands_can_read()
    {
        await using Tab tab = await stage.OpenAsync("dc1/kv/create");
        foreach (string name in (string[])["x//y", "/x", "x/../y", "x\u200by"])
        {
            await tab.Type("key", name);
            await tab.Click("Enter value");
            string message = await tab.EvaluateAsync<string>("document.querySelector('[name=key]').validationMessage");
            Assert.StartsWith("The commands cannot read", message, StringComparison.Ordinal);
        }

        tab.Expected = "409";
        await tab.Move("dc1/kv/x//y/edit");
        await tab.Sees("No such key");
        Assert.Equal(["Create"], await tab.Texts(".value button:disabled"));
    }

    [BrowserFact]
    public async Task Keys_that_are_not_url_safe_can_be_read_and_written()
    {
        string[] names = ["odd/a//b", "odd/./c", "odd/../d", "odd/%2E", "odd/100 %", "odd/a?b#c", "odd/héé/日本 😀", "odd/edit", "odd/<b>"];
        await using Tab tab = await stage.OpenAsync();
        foreach (string name in names)
        {
            string key = Convert.ToBase64String(Encoding.UTF8.GetBytes(name));
            string quoted = JsonSerializer.Serialize(name);
            (await stage.Agent.Api.Put("/v1/txn", $$$"""[{"KV":{"Verb":"set","Key":{{{quoted}}},"Value":"{{{key}}}"}}]""")).Expect(200);
            string address = await tab.EvaluateAsync<string>($$"""
                import(document.scripts[0].src).then(page => page.$use('', 'core/place.js').keyLink('dc1', {{quoted}}, '/edit'))
                """);
            await tab.GoAsync(stage.Root + address);
            await tab.Until($"document.querySelector('code-text')?.text === {quoted}", name);
            await tab.Click("Edit");
            await tab.Type("Text", "new " + name);
            await tab.Click("Save");
            await tab.Sees("Saved");
            await tab.Until($"document.querySelector('code-text')?.text === {JsonSerializer.Serialize("new " + name)}", name);
        }
    }

    [BrowserFact]
    public async Task Binary_values_and_line_endings_are_preserved()
    {
        (await stage.Agent.Api.Put("/v1/kv/raw/bytes", [0xff, 0x00, 0x41])).Expect(200);
        await stage.Keys(("raw/mixed", "a\r\nb\n"), ("raw/windows", "a\r\nb\r\n"));
        await using Tab tab = await stage.OpenAsync("dc1/kv/raw/bytes/edit");
        await tab.Sees("ff 00 41");
        await tab.Click("mixed");
        await tab.Sees("61 0d 0a 62 0a");
        Assert.False(
            await tab.EvaluateAsync<bool>("[...document.querySelectorAll('.value button')].some(each => each.innerText === 'Edit')"));
        await tab.Click("windows");
        await tab.Click("Edit");
        await tab.Type("Text", "a\nc\n");
        await tab.Click("Save");
        await tab.Sees("Saved windows");
        Assert.Equal("a\r\nc\r\n", await Value("raw/windows"));
    }

    [BrowserFact]
    public async Task Bulk_delete_needs_confirmation_and_can_be_undone()
    {
        await stage.Keys([.. Enumerable.Range(0, 30).Select(static i => ($"many/{i:00}", $"{i}")), ("many2", "sibling")]);
        await using Tab tab = await stage.OpenAsync("dc1/kv");
        await tab.Click("Select");
        await tab.Click("many/");
        await tab.Sees("1 selected");
        await tab.Click("Delete");
        await tab.Sees("Delete 30\u00a0keys in dc1?");
        Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('dialog .main').disabled"));
        await tab.Run("document.querySelector('dialog input').focus()");
        await tab.Send("Input.insertText", new() { ["text"] = "many/" });
        await tab.Run("document.querySelector('dialog .main').click()");
        await tab.Sees("Deleted 30\u00a0keys");
        Assert.Equal("sibling", await Value("many2"));
        Assert.Equal(404, (await stage.Agent.Api.Get("/v1/kv/many/?keys")).Status);
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal("29", await Value("many/29"));
    }

    [BrowserFact]
    public async Task Late_response_does_not_replace_a_newer_value()
    {
        await stage.Keys(("slow/key", "first"));
        using Proxy proxy = stage.NewProxy();
        await using Tab tab = await stage.OpenAsync("dc1/kv/slow/key/edit", proxy);
        await tab.Sees("first");
        TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously), free = new(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.After = request => request.RawUrl!.Contains("/v1/kv/slow/key", StringComparison.Ordinal) && held.TrySetResult() ? free.Task : Task.CompletedTask;
        await stage.Keys(("slow/key", "second"));
        await held.Task.WaitAsync(Until.Deadline);
        await stage.Keys(("slow/key", "third"));
        await tab.Sees("third");
        // Detect the late response by hooking atob: values are decoded as they arrive.
        await tab.Run("{ const decode = atob; atob = text => { window.arrived ||= decode(text) !== 'third'; return decode(text); }; }");
        free.SetResult();
        await tab.Until("window.arrived", "the delayed response");
        Assert.Equal("third", await tab.EvaluateAsync<string>("document.querySelector('code-text').text"));
    }

    [BrowserFact]
    public async Task Flags_keep_all_their_bits()
    {
        const ulong Flags = 3304740253564472344;
        (await stage.Agent.Api.Put($"/v1/kv/raw/flagged?flags={Flags}", "old")).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/kv/raw/flagged/edit");
        await tab.Click("Edit");
        await tab.Type("Text", "new");
        await tab.Click("Save");
        await tab.Sees("Saved flagged");
        Assert.Equal(Flags, (await stage.Agent.Api.Get("/v1/kv/raw/flagged")).Json[0].GetProperty("Flags").GetUInt64());
    }

    [BrowserFact]
    public async Task Undoing_a_deregistration_does_not_overwrite_a_newer_instance()
    {
        await stage.Register("zombie", "zombie-1", "node-8", "passing", "old");
        await using Tab tab = await stage.OpenAsync("dc1/services/zombie/instances/node-8/zombie-1");
        await tab.Click("Remove");
        await tab.Sees("Clients in dc1 will no longer discover it.");
        await tab.Click("Remove");
        await tab.Sees("Removed zombie-1 on node-8");
        await stage.Register("zombie", "zombie-1", "node-8", "passing", "newer");
        await tab.Click("Undo");
        await tab.Sees("not undone");
        Assert.Contains("newer", (await stage.Agent.Api.Get("/v1/health/checks/zombie")).Text, StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task Instance_shows_its_named_ports()
    {
        await stage.Register("ported", "ported-1", "node-8", "passing", "up");
        (await stage.Agent.Api.Put("/v1/catalog/register", """
            {"Node":"node-8","SkipNodeUpdate":true,
            "Service":{"ID":"ported-1","Service":"ported","Ports":[{"Name":"http","Port":8080,"Default":true},{"Name":"metrics","Port":9090}]}}
            """)).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/services/ported/instances/node-8/ported-1");
        foreach (string text in (string[])["8080 (default)", "Port metrics", "9090"]) await tab.Sees(text);
        (await stage.Agent.Api.Put("/v1/catalog/deregister", """{"Node":"node-8","ServiceID":"ported-1"}""")).Expect(200);
    }

    private async Task<string> Value(string key) => (await stage.Agent.Api.Get($"/v1/kv/{key}?raw")).Expect(200).Text;
}
