// Opens and closes the navigation in a narrow window, and scrolls it to the current page.
const menu = document.getElementById('menu');

function showMenu(shown) {
  menu.setAttribute('aria-expanded', shown);
  for (const part of document.querySelectorAll('[data-toggle="wy-nav-shift"]')) part.classList.toggle('shift', shown);
}

menu.addEventListener('click', () => showMenu(menu.getAttribute('aria-expanded') === 'false'));
document.querySelector('.wy-menu').addEventListener('click', () => showMenu(false));

const current = document.querySelector('[aria-current="page"]');
if (current) document.querySelector('.wy-side-scroll').scrollTop = current.offsetTop - innerHeight / 2;
