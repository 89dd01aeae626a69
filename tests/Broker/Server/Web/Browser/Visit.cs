using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.Tests.Broker.Server.Web.Browser;

/// <summary>One person's browser tab.</summary>
/// <param name="Errors">What the browser has reported, such as exceptions and scripts that it has blocked.</param>
internal sealed partial record Visit(IPage Page, ConcurrentQueue<string> Errors) : IAsyncDisposable
{
    public ILocator Main => Page.Locator("main");

    public ILocator Dialog => Page.Locator("dialog");

    public Task GoAsync(string address) => Page.GotoAsync("/" + address);

    public Task SeesAsync(string text) => Expect(Main).ToContainTextAsync(text);

    public ILocator Row(string text) => Main.Locator("tr", new() { HasTextString = text });

    /// <summary>Clicks the button or link with this text.</summary>
    public Task ClickAsync(string text, ILocator? within = null) =>
        (within ?? Main).Locator("button, a").GetByText(text, new() { Exact = true }).First.ClickAsync();

    /// <summary>Fills the fields of a form by their names, in order.</summary>
    public static async Task FillAsync(ILocator form, params (string Name, string Value)[] fields)
    {
        foreach (var (name, value) in fields)
        {
            var input = form.Locator($"[name={name}]");
            if (await input.EvaluateAsync<bool>("input => input.tagName === 'SELECT'")) await input.SelectOptionAsync(value);
            else await input.FillAsync(value);
        }
    }

    /// <summary>Fills the open dialog, checks the command that it shows, runs it, and closes the dialog.</summary>
    /// <returns>The output of the command.</returns>
    public async Task<string> SubmitAsync(string command, params (string Name, string Value)[] fields)
    {
        await FillAsync(Dialog, fields);
        await Expect(Dialog.Locator(".command")).ToContainTextAsync($"actorbroker {command}");
        await Dialog.Locator(".main, .danger").ClickAsync();
        var close = Dialog.GetByRole(AriaRole.Button, new() { Name = "Close", Exact = true });
        await Expect(close.Or(Dialog.Locator(".output.bad")).First).ToBeVisibleAsync();
        var output = await Dialog.Locator(".output").InnerTextAsync();
        Assert.True(await close.IsVisibleAsync(), output);
        await ScreenshotAsync($"dialog {command}");
        await close.ClickAsync();
        return output;
    }

    /// <summary>Saves a picture if ACTORBROKER_SCREENSHOTS names a folder, so that a person can look at every page.</summary>
    public async Task ScreenshotAsync(string name)
    {
        if (Environment.GetEnvironmentVariable("ACTORBROKER_SCREENSHOTS") is not { Length: > 0 } folder) return;
        var file = NotInFileName().Replace(name, "-").Trim('-');
        await Page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{file[..Math.Min(file.Length, 60)]}.png"), FullPage = true });
    }

    public ValueTask DisposeAsync() => Page.Context.DisposeAsync();

    [GeneratedRegex("[^a-zA-Z0-9]+")]
    private static partial Regex NotInFileName();
}
