"""MkDocs hooks. The pages are written for GitHub's Markdown, and may link to source files."""
import os
import pathlib
import re
from collections.abc import Iterator
from typing import Any

DOCS = pathlib.Path(__file__).resolve().parent
LINK = re.compile(r'\[([^\[\]]+)\]\(([^)\s]+)( "[^"]*")?\)')
DEFINITION = re.compile(r"^\[(.+)\]: (\S+)\n", re.M)
# Material 8 reads a dash or a colon in a query as an operator, and then finds no flag or message.
PLAIN_SEARCH = r"""<script>var __search = {transform: query =>
  (query.match(/\w[\w-]{2,}|\w\d/g) || []).map(word => word.replaceAll("-", "\\-") + "*").join(" ")}
</script>"""


def navigation() -> Iterator[dict[str, Any]]:
    """The headings and lists of the index. A folder's README adds the pages of its table."""
    yield {"Home": "README.md"}
    for section in (DOCS / "README.md").read_text().split("\n## ")[1:]:
        pages = []
        for title, path, _ in LINK.findall(section):
            pages.append({title: path})
            if path.endswith("/README.md"):
                rows = re.findall(r"^\| \[(.+?)\]\(([\w-]+\.md)\)", (DOCS / path).read_text(), re.M)
                pages += [{name: path.replace("README.md", file)} for name, file in rows]
        yield {section.partition("\n")[0]: pages}


def github_anchor(heading: str, separator: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", separator)


def with_source_links(markdown: str, folder: pathlib.Path) -> str:
    """A link out of docs/ points below ASPEN_SOURCE_URL. Without that, it shows the path."""
    def replace(link: re.Match[str]) -> str:
        path, mark, anchor = link[2].partition("#")
        target = (folder / path).resolve()
        if ":" in path or target.is_relative_to(DOCS):
            return link[0]
        in_checkout = target.relative_to(DOCS.parent)
        if base := os.environ.get("ASPEN_SOURCE_URL"):
            return f"[{link[1]}]({base.rstrip('/')}/{in_checkout}{mark}{anchor}{link[3] or ''})"
        title = (link[3] or "").replace('"', "")
        return f'<abbr title="In the source tree: {in_checkout}{title}">{link[1]}</abbr>'

    for name, address in DEFINITION.findall(markdown):
        markdown = re.sub(rf"\[{re.escape(name)}\](?![:(])", f"[{name}]({address})", markdown)
    return LINK.sub(replace, DEFINITION.sub("", markdown))


def with_wide_list_indents(lines: list[str]) -> Iterator[str]:
    """Python-Markdown ends a list item at a block that is indented by less than four spaces."""
    indent = 0
    for line in lines:
        if indent and line.startswith(" " * indent):
            line = " " * (4 - indent) + line
        elif line.strip():
            item = re.match(r"(\d+\.|-) ", line)
            indent = item.end() if item else 0
        yield line


def on_config(config: Any) -> None:
    config["nav"] = list(navigation())
    config["mdx_configs"]["toc"]["slugify"] = github_anchor


def on_files(files: Any, **_: Any) -> None:
    for file in [file for file in files if file.src_path.endswith((".py", ".pyc"))]:
        files.remove(file)


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    folder = (DOCS / page.file.src_path).parent
    parts = re.split(r"(^```.*?^```\n)", markdown, flags=re.M | re.S)
    parts[::2] = ["".join(with_wide_list_indents(with_source_links(text, folder).splitlines(True)))
                  for text in parts[::2]]
    return "".join(parts)


def on_post_page(output: str, **_: Any) -> str:
    return output.replace("</head>", PLAIN_SEARCH + "</head>", 1)
