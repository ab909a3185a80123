/** The build adds an imported file of styles to the page. */
declare module '*.css';
