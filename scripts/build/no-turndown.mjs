// Stands in for turndown and its DOM, which just-bash needs only for `html-to-markdown`. Scripts do not get that command.
export default undefined;
