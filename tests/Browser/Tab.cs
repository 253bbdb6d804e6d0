using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Deadline = Consul.Fast.Tests.Harness.Until;

namespace Consul.Fast.Browser.Tests;

/// <summary>
/// Drives one browser tab as a user would. Records every error that the browser reports and every URL that the page requests.
/// </summary>
internal sealed class Tab : IAsyncDisposable
{
    /// <summary>On a busy machine the web UI backs off for up to 10 s after a change, and up to 30 s after an error.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<string> _errors = new();
    private readonly ConcurrentQueue<string> _requests = new();
    private readonly ConcurrentDictionary<string, string> _open = new();
    private readonly DevTools _tools;
    private readonly string _target;
    private readonly string _session;
    private volatile bool _loaded;

    private Tab(DevTools tools, string target, string session)
    {
        _tools = tools;
        _target = target;
        _session = session;
        tools.Listen(session, Note);
    }

    /// <summary>The errors and warnings that the browser reported.</summary>
    public IReadOnlyCollection<string> Errors => _errors;

    /// <summary>The URLs requested since the last <see cref="GoAsync"/>.</summary>
    public IReadOnlyCollection<string> Requests => _requests;

    /// <summary>The number of blocking queries in flight.</summary>
    public int Waiting => _open.Values.Count(static address => address.Contains("index=", StringComparison.Ordinal));

    /// <summary>Errors that contain this text are expected, such as the 409 of a failed check-and-set.</summary>
    public string? Expected { get; set; }

    public static async Task<Tab> OpenAsync(DevTools tools)
    {
        // Use a new window, because only one tab per window is visible.
        var create = new JsonObject { ["url"] = "about:blank", ["newWindow"] = true };
        string target = (string)(await tools.SendAsync("Target.createTarget", create))["targetId"]!;
        JsonNode attached = await tools.SendAsync("Target.attachToTarget", new() { ["targetId"] = target, ["flatten"] = true });
        var tab = new Tab(tools, target, (string)attached["sessionId"]!);
        foreach (string domain in new[] { "Page", "Runtime", "Log", "Network" }) await tab.Send($"{domain}.enable");
        // Make keyboard input and the clipboard work regardless of which window has focus.
        await tab.Send("Emulation.setFocusEmulationEnabled", new() { ["enabled"] = true });
        await tab.Resize(1280, 800);
        return tab;
    }

    public async Task GoAsync(string address)
    {
        _requests.Clear();
        _loaded = false;
        JsonNode went = await Send("Page.navigate", new() { ["url"] = address });
        if (went["errorText"] is { } error) throw new InvalidOperationException($"{address}: {error}");
        // Until the navigation commits, a script could run in the previous page.
        await Deadline.True(() => _loaded, address, s_timeout);
        await Until("document.readyState === 'complete' && !!document.querySelector('main')", address);
    }

    /// <summary>Navigates to a URL under the UI root through the history API, without a reload.</summary>
    public Task Move(string address) => Run($"history.pushState(null, '', {JsonSerializer.Serialize(address)}); dispatchEvent(new Event('popstate'))");

    /// <summary>Selects a value in the dropdown with the given label.</summary>
    public Task Choose(string label, string value) => Until(
        $"[...document.querySelectorAll('select[aria-label=\"{label}\"]')].some(menu => (menu.value = '{value}', menu.dispatchEvent(new Event('change'))))", label);

    public async Task<T> EvaluateAsync<T>(string script)
    {
        JsonNode response = await Send("Runtime.evaluate", new() { ["expression"] = script, ["awaitPromise"] = true, ["returnByValue"] = true });
        if (response["exceptionDetails"] is { } error) throw new InvalidOperationException($"{script}\n{error.ToJsonString()}");
        return response["result"]!["value"] is { } value ? value.Deserialize<T>()! : default!;
    }

    /// <summary>Returns the visible text of each matching element, with each run of whitespace replaced by a space.</summary>
    public Task<string[]> Texts(string selector) => EvaluateAsync<string[]>(
        $"[...document.querySelectorAll({JsonSerializer.Serialize(selector)})].map(each => (each.innerText ?? each.textContent).replace(/\\s+/g, ' ').trim())");

    public Task Run(string script) => EvaluateAsync<JsonElement?>($"{script}; null");

    /// <summary>Waits until the script returns true. On timeout, the error includes the page text.</summary>
    public Task Until(string script, string what) => Until(() => EvaluateAsync<bool>($"!!({script})"), what);

    private async Task Until(Func<Task<bool>> condition, string what)
    {
        try
        {
            await Deadline.True(condition, what, s_timeout);
        }
        catch (TimeoutException ex)
        {
            string text = await EvaluateAsync<string>("document.body.innerText");
            throw new TimeoutException($"{ex.Message}\nerrors: {string.Join('\n', _errors)}\npage:\n{text}", ex);
        }
    }

    /// <summary>Waits until the page shows the text. Non-breaking spaces match regular spaces.</summary>
    public Task Sees(string text) => Until(IsSeen(text), text);

    public Task SeesNot(string text) => Until($"!{IsSeen(text)}", $"\"{text}\" to disappear");

    /// <summary>Clicks the button, link or other control with the given text, using mouse events at its position.</summary>
    public Task Click(string text) => Until(() => TryClick(JsonSerializer.Serialize(text)), $"a clickable element named \"{text}\"");

    /// <summary>The layout may shift between locating and clicking. A click that would hit another element is suppressed.</summary>
    private async Task<bool> TryClick(string name)
    {
        double[]? position = await EvaluateAsync<double[]?>($$"""
            (() => {
                const find = () => [...(document.querySelector('dialog[open]') ?? document).querySelectorAll('button, a, label, summary, [role=option]')]
                    .findLast(each => (each.innerText.trim() === {{name}} || each.ariaLabel === {{name}} || each.querySelector('.name')?.innerText === {{name}})
                        && !each.disabled && each.checkVisibility());
                const thing = find();
                if (!thing) return null;
                thing.scrollIntoView({ block: 'nearest' });
                window.aim = new AbortController();
                addEventListener('click', event => {
                    aim.hit = !!find()?.contains(event.target);
                    if (!aim.hit) { event.preventDefault(); event.stopImmediatePropagation(); }
                }, { capture: true, once: true, signal: aim.signal });
                const box = thing.getBoundingClientRect();
                return [box.x + Math.min(box.width / 2, 60), box.y + box.height / 2];
            })()
            """);
        if (position is null) return false;
        foreach (string kind in new[] { "mousePressed", "mouseReleased" })
        {
            await Send("Input.dispatchMouseEvent", new()
            {
                ["type"] = kind,
                ["x"] = position[0],
                ["y"] = position[1],
                ["button"] = "left",
                ["clickCount"] = 1,
            });
        }

        return await EvaluateAsync<bool>("aim.abort(), !!aim.hit");
    }

    /// <summary>Focuses the field with the given label and replaces its content.</summary>
    public async Task Type(string label, string text)
    {
        string name = JsonSerializer.Serialize(label);
        string field = $"[...document.querySelectorAll('input, textarea')].findLast(each => (each.ariaLabel ?? each.name) === {name})";
        await Until($"(field => field && (field.focus(), field.select(), document.activeElement === field))({field})", $"the field \"{label}\"");
        await Send("Input.insertText", new() { ["text"] = text });
    }

    /// <param name="key">A <c>KeyboardEvent.key</c> value, optionally with a prefix as in <c>Ctrl+s</c>.</param>
    public async Task Press(string key)
    {
        bool control = key.StartsWith("Ctrl+", StringComparison.Ordinal);
        string name = control ? key[5..] : key;
        int code = name switch { "Enter" => 13, "Escape" => 27, "Tab" => 9, "ArrowDown" => 40, "ArrowUp" => 38, "End" => 35, "Home" => 36, _ => 0 };
        var press = new JsonObject { ["type"] = "keyDown", ["key"] = name, ["modifiers"] = control ? 2 : 0, ["windowsVirtualKeyCode"] = code };
        if (name.Length == 1 && !control) press["text"] = name;
        if (name == "Enter") press["text"] = "\r";
        await Send("Input.dispatchKeyEvent", press);
        await Send("Input.dispatchKeyEvent", new() { ["type"] = "keyUp", ["key"] = name, ["windowsVirtualKeyCode"] = code });
    }

    public Task Resize(int width, int height, double scale = 1) => Send("Emulation.setDeviceMetricsOverride", new()
    {
        ["width"] = width,
        ["height"] = height,
        ["deviceScaleFactor"] = scale,
        ["mobile"] = width < 700,
    });

    /// <param name="feature">A media feature, such as <c>prefers-color-scheme</c>.</param>
    public Task Prefer(string feature, string value) => Send("Emulation.setEmulatedMedia", new()
    {
        ["features"] = new JsonArray(new JsonObject { ["name"] = feature, ["value"] = value }),
    });

    public async Task<byte[]> Picture() => Convert.FromBase64String((string)(await Send("Page.captureScreenshot"))["data"]!);

    public Task<JsonNode> Send(string method, JsonObject? parameters = null) => _tools.SendAsync(method, parameters, _session);

    /// <summary>Closes the tab. Fails the test if the browser reported an unexpected error.</summary>
    public async ValueTask DisposeAsync()
    {
        string[] errors = [.. _errors.Where(error => Expected is null || !error.Contains(Expected, StringComparison.Ordinal))];
        await _tools.SendAsync("Target.closeTarget", new() { ["targetId"] = _target });
        // A tab that is still closing would share its token with the next test and hold a connection.
        await Deadline.True(
            async () => (await _tools.SendAsync("Target.getTargets"))["targetInfos"]!.AsArray().All(each => (string?)each!["targetId"] != _target),
            "the tab to close");
        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    private void Note(string name, JsonNode data)
    {
        switch (name)
        {
            case "Runtime.exceptionThrown":
                JsonNode details = data["exceptionDetails"]!;
                _errors.Enqueue($"{details["text"]} {details["exception"]?["description"]} {details["url"]}");
                break;
            case "Runtime.consoleAPICalled" when (string?)data["type"] is "error" or "warning" or "assert":
                _errors.Enqueue(data["args"]!.ToJsonString());
                break;
            case "Log.entryAdded" when (string?)data["entry"]!["level"] is "error" or "warning":
                _errors.Enqueue(string.Create(CultureInfo.InvariantCulture, $"{data["entry"]!["text"]} {data["entry"]!["url"]}"));
                break;
            case "Page.frameNavigated" when (string?)data["frame"]!["url"] != "about:blank":
                // The previous page's requests are aborted without an event.
                _open.Clear();
                _loaded = true;
                break;
            case "Network.requestWillBeSent":
                string address = (string)data["request"]!["url"]!;
                _requests.Enqueue(address);
                _open[(string)data["requestId"]!] = address;
                break;
            case "Network.loadingFinished" or "Network.loadingFailed":
                _open.TryRemove((string)data["requestId"]!, out _);
                break;
            default:
                break;
        }
    }

    private static string IsSeen(string text) =>
        $"document.body.innerText.replaceAll('\\u00a0', ' ').includes({JsonSerializer.Serialize(text.Replace('\u00a0', ' '))})";
}
