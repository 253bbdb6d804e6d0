using System.Text.Json.Nodes;

namespace Consul.Fast.Browser.Tests;

/// <summary>Accessibility checks for the web UI.</summary>
[Collection(StageCollection.Name)]
public sealed class AccessibilityTests(Stage stage)
{
    private static readonly string[] s_screens =
        ["", "dc1/services", "dc1/services/web", "dc1/services/web/instances/node-1/web-1", "dc1/nodes", "dc1/nodes/node-1", "dc1/kv/config/db/edit", "dc1/kv/create", "setting",
         "dc1/services/web/topology", "dc1/services/web/intentions", "dc1/services/web/routing", "dc1/intentions/default:web:default:db", "dc1/intentions/create", "dc1/nothing",
         "setting/sign-in"];

    private const string IsDrawn = "document.querySelector('main h1') && !document.querySelector('.loading')";

    /// <summary>A script that finds text whose contrast with its background is below the WCAG minimum.</summary>
    private const string Faint = """
        (() => {
            const pen = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
            const rgb = colour => { pen.clearRect(0, 0, 1, 1); pen.fillStyle = colour; pen.fillRect(0, 0, 1, 1); return [...pen.getImageData(0, 0, 1, 1).data]; };
            const light = ([r, g, b]) => [r, g, b].map(part => part / 255).map(part => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4).reduce((sum, part, at) => sum + part * [0.2126, 0.7152, 0.0722][at], 0);
            const behind = node => { for (let at = node; at; at = at.parentElement) { const colour = rgb(getComputedStyle(at).backgroundColor); if (colour[3] > 250) return colour; } return [255, 255, 255]; };
            const found = [], walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
            while (walk.nextNode()) {
                const node = walk.currentNode.parentElement;
                if (!walk.currentNode.data.trim() || !node.checkVisibility() || node.closest(':disabled, noscript, svg')) continue;
                const [a, b] = [light(rgb(getComputedStyle(node).color)), light(behind(node))].sort((x, y) => y - x);
                if ((a + 0.05) / (b + 0.05) < 4.5) found.push(`${walk.currentNode.data.trim()}: ${((a + 0.05) / (b + 0.05)).toFixed(2)}`);
            }
            return found;
        })()
        """;

    [BrowserTheory]
    [InlineData("light")]
    [InlineData("dark")]
    public async Task Text_has_enough_contrast_and_controls_have_names(string scheme)
    {
        await using Tab tab = await stage.OpenAsync();
        await tab.Prefer("prefers-color-scheme", scheme);
        foreach (string screen in s_screens)
        {
            await tab.Move("./" + screen);
            await CheckAsync(tab, screen);
        }
    }

    /// <summary>Runs the checks that apply to every screen.</summary>
    internal static async Task CheckAsync(Tab tab, string screen)
    {
        await tab.Until(IsDrawn, screen);
        Assert.Empty(await tab.EvaluateAsync<string[]>(Faint));
        Assert.Empty(await tab.EvaluateAsync<string[]>("[...document.querySelectorAll('[id]')].map(each => each.id).filter((id, at, all) => all.indexOf(id) !== at)"));
        Assert.Equal(1, await tab.EvaluateAsync<int>("document.querySelectorAll('h1').length"));
        Assert.Empty(await NamelessAsync(tab));
    }

    [BrowserFact]
    public async Task Narrow_screens_and_large_text_need_no_horizontal_scrolling()
    {
        await using Tab tab = await stage.OpenAsync();
        foreach ((int width, string size) in new[] { (320, "100%"), (640, "200%") })
        {
            await tab.Resize(width, 700);
            foreach (string screen in s_screens)
            {
                await tab.Move("./" + screen);
                await tab.Until(IsDrawn, screen);
                await tab.Run($"document.documentElement.style.fontSize = '{size}'");
                Assert.Empty(await tab.EvaluateAsync<string[]>(
                    "[document.scrollingElement, document.querySelector('main'), ...document.querySelectorAll('.page, .value, .head')].filter(each => each.scrollWidth > each.clientWidth + 1).map(each => `${each.tagName}.${each.className} ${each.scrollWidth} > ${each.clientWidth}`)"));
            }
        }
    }

    /// <summary>In forced colors mode the browser draws neither backgrounds nor shadows.</summary>
    [BrowserFact]
    public async Task Selection_is_visible_in_forced_colors_mode()
    {
        await using Tab tab = await stage.OpenAsync("dc1/intentions/default:web:default:db");
        await tab.Prefer("forced-colors", "active");
        foreach (string chosen in new[] { ".item[aria-current]", ".chip[aria-pressed=true]", ".row[data-current]" })
            await tab.Until($"[...document.querySelectorAll('{chosen}')].some(each => getComputedStyle(each).outlineStyle !== 'none')", chosen);
    }

    [BrowserFact]
    public async Task Phone_layout_shows_the_datacenter_and_all_nav_items()
    {
        await using Tab tab = await stage.OpenAsync("dc1/kv/motd/edit");
        await tab.Resize(320, 700);
        await tab.Until("innerWidth === 320 && document.querySelector('.dc')?.checkVisibility()", "the datacenter name to be visible");
        Assert.Empty(await tab.EvaluateAsync<string[]>("[...document.querySelectorAll('.item')].filter(each => each.getBoundingClientRect().right > 320).map(each => each.innerText)"));
    }

    [BrowserFact]
    public async Task Filter_row_fits_a_phone()
    {
        await using Tab tab = await stage.OpenAsync("dc1/services");
        await tab.Resize(320, 700);
        await tab.Until("innerWidth === 320 && document.querySelectorAll('.chip').length >= 4", "the status filters");
        Assert.Empty(await tab.EvaluateAsync<string[]>(
            "[...document.querySelectorAll('.head :is(.chip, input, select)')].filter(each => each.getBoundingClientRect().right > 320).map(each => each.outerHTML)"));
    }

    /// <summary>Returns the focusable elements that have no accessible name.</summary>
    private static async Task<string[]> NamelessAsync(Tab tab)
    {
        JsonNode tree = await tab.Send("Accessibility.getFullAXTree");
        return [.. from node in tree["nodes"]!.AsArray()
                   where (bool?)node!["ignored"] != true && (string?)node["role"]?["value"] is not ("RootWebArea" or "main" or "dialog")
                   where node["properties"]?.AsArray().Any(static each => (string?)each!["name"] == "focusable" && (bool?)each["value"]!["value"] == true) == true
                   where string.IsNullOrWhiteSpace((string?)node["name"]?["value"])
                   select node["role"]!.ToJsonString()];
    }
}
