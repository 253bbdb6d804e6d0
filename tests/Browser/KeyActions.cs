using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>Steps that tests of the key browser share.</summary>
internal static class KeyActions
{
    /// <summary>Creates the keys <c>0000</c>, <c>0001</c> and so on under a prefix. Each value is the key's name.</summary>
    public static async Task FillAsync(this Agent agent, string prefix, int count, string token = "")
    {
        foreach (string[] keys in Enumerable.Range(0, count).Select(i => $"{prefix}{i:0000}").Chunk(64))
        {
            var operations = keys.Select(static key => new { KV = new { Verb = "set", Key = key, Value = Encoding.UTF8.GetBytes(key) } });
            (await agent.Api.Put($"/v1/txn?token={token}", JsonSerializer.Serialize(operations))).Expect(200);
        }
    }

    public static async Task<int> CountAsync(this Agent agent, string prefix, string token = "") =>
        await agent.Api.Get($"/v1/kv/{prefix}?keys&token={token}") is { Status: not 404 } list ? list.Json.GetArrayLength() : 0;

    public static async Task<string> ReadAsync(this Agent agent, string key) => (await agent.Api.Get($"/v1/kv/{key}?raw")).Expect(200).Text;

    /// <summary>Selects rows. The text of the last export is then in <c>window.exported</c>, instead of a file.</summary>
    public static async Task SelectAsync(this Tab tab, params string[] names)
    {
        await tab.Send("Page.setDownloadBehavior", new() { ["behavior"] = "deny" });
        await tab.Run("{ const create = URL.createObjectURL; URL.createObjectURL = file => (window.exported = file.text(), create(file)); }");
        await tab.Click("Select");
        foreach (string name in names) await tab.Click(name);
    }

    /// <param name="typed">The text that the dialog asks for, if any.</param>
    public static async Task ConfirmDeletionAsync(this Tab tab, int count, string? typed = null)
    {
        await tab.Sees($"Delete {count} keys in dc1?");
        if (typed is not null)
        {
            await tab.Run("document.querySelector('dialog input').focus()");
            await tab.Send("Input.insertText", new() { ["text"] = typed });
        }

        await tab.Click($"Delete {count}\u00a0keys");
    }

    /// <summary>Chooses a file for the import.</summary>
    public static async Task ImportAsync(this Tab tab, string text)
    {
        await tab.Until("document.querySelector('[type=file]:enabled')", "the import button");
        await tab.Run($$"""
            {
                const chosen = new DataTransfer(), input = document.querySelector('[type=file]');
                chosen.items.add(new File([{{JsonSerializer.Serialize(text)}}], 'keys.json'));
                input.files = chosen.files;
                input.dispatchEvent(new Event('change'));
            }
            """);
    }
}
